# One image for everything: nodes, the command line, and the shop that the examples test.
#   docker build -t tutti .
# An image suits the processor that builds it. For x64 machines, such as the nodes on Google Cloud, on Apple silicon too:
#   docker build --platform linux/amd64 -t tutti .
# Without access to the public registry, use another base image with Node.js 22.18 or later, npm, sh and nice:
#   docker build --build-arg NODE_IMAGE=registry.example/node:24 -t tutti .
ARG NODE_IMAGE=docker.io/library/node:24.21.0-bookworm-slim

FROM ${NODE_IMAGE} AS dependencies
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
COPY node/package.json node/
# Installs the packages of node/package.json. Leaves out the optional ones, since the base image has Node.js, and files that
# only compilers, debuggers and tests read. Containers run the source as it is in the repository, so no script has to compile it.
RUN npm ci --workspace tutti-node --include-workspace-root --omit=dev --omit=optional --ignore-scripts --loglevel=error \
  && find . -type f \( -name '*.map' -o -name '*.ts' -o -name '*.mts' -o -name '*.cts' -o -name '*.md' \) -delete \
  && rm -rf node_modules/*/test node_modules/css-what/src/__fixtures__ \
  && mkdir /data /compiled \
  && chown 1000:1000 /data /compiled

FROM ${NODE_IMAGE}
ARG VERSION=0.10.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="tutti" \
  org.opencontainers.image.description="One HTTP load test from many machines, as if they were one" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="${VERSION}" \
  org.opencontainers.image.revision="${REVISION}"
# node/bin/tutti sets UV_THREADPOOL_SIZE and the options of Node.js.
ENV NODE_ENV=production \
  NODE_COMPILE_CACHE=/app/.compiled \
  CLUSTER_DATA_DIR=/data
WORKDIR /app
COPY --from=dependencies /app ./
COPY --from=dependencies --chown=1000:1000 /compiled .compiled
COPY --from=dependencies --chown=1000:1000 /data /data
COPY LICENSE ./
COPY proto proto
COPY examples examples
COPY node node
RUN ln -s /app/node/bin/tutti /usr/local/bin/tutti
# A number, because Kubernetes cannot tell whether a user name means root.
USER 1000:1000
# Fills the compile cache, because a container with a read-only root file system would compile everything at each start. Node.js keeps a
# cache for each user and for each set of V8 options, so this runs as the user above, and separately for the health check.
RUN tutti precompile \
  && node --disable-warning=ExperimentalWarning --input-type=module --eval "await import('/app/node/src/cli/is-alive.ts')"
VOLUME ["/data"]
EXPOSE 7000 8080 9090
STOPSIGNAL SIGTERM
# Checks only that the process answers: a node without a majority must keep waiting for one, not be killed.
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 CMD ["node", "/app/node/src/cli/is-alive.ts"]
ENTRYPOINT ["tutti"]
# Starts a node, or runs one test if TARGET_URL is set and nothing configures a cluster (docs/reference/from-env.md).
CMD ["image-default"]
