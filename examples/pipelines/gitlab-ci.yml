# Runs a load test, and compares it with the recent passes of the default branch. Add this to .gitlab-ci.yml, and fill in
# `variables`. To send the load from a cluster, also set the CI/CD variables TUTTI_NODES and API_AUTH_TOKEN.
# To accept a change on purpose, put [accept load test] into the merge request's title, and keep it in the merge's message.

# By default, a push cancels a job that still waits, although it may accept a change.
workflow:
  auto_cancel: { on_new_commit: interruptible }

load-test:
  image: node:24
  timeout: 30m
  interruptible: false
  # Each run of the default branch needs the cache of the one before.
  resource_group: load-test-$CI_COMMIT_REF_SLUG
  variables:
    PLAN: load/plan.yaml
    # The address and the checksum of a release are here, because a fork does not get your CI/CD variables.
    TUTTI_URL: https://downloads.example/tutti-VERSION.tgz
    TUTTI_SHA256: the sha256sum of that file
    # In a shallow clone, old commits can look like a part of the push.
    GIT_DEPTH: '0'
    # List the CI/CD variables that the plan reads:
    # PLAN_ENV: SHOP_TOKEN
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      variables: { RESULTS_POLICY: pull-push }
    # The pipeline of a fork has neither your cache nor your cluster.
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_PROJECT_ID != $CI_MERGE_REQUEST_PROJECT_ID
      variables: { RESULTS_POLICY: pull, FORK: 'true' }
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables: { RESULTS_POLICY: pull }
  cache:
    key: tutti-results
    paths: [tutti-results]
    policy: $RESULTS_POLICY
    when: on_success
    # Otherwise merge requests would not see the cache of a protected branch.
    unprotect: true
  before_script:
    # The package "tutti" in npm's public registry is somebody else's.
    - archive=$(mktemp -d)/tutti.tgz
    - curl -fsSL --retry 3 --output "$archive" "${TUTTI_URL:?}"
    - echo "${TUTTI_SHA256:?}  $archive" | sha256sum --check
    - npm install --global "$archive"
    # Start or deploy your site here.
  script:
    # When you cancel the job, this shell must stay until tutti has stopped the run.
    - trap 'exit 105' TERM
    - |
      text=$CI_MERGE_REQUEST_TITLE accept= status=0
      if [ "$CI_PIPELINE_SOURCE" = push ]; then
        text=$(git log --format=%B "$CI_COMMIT_BEFORE_SHA..$CI_COMMIT_SHA" 2> /dev/null) || text=$CI_COMMIT_MESSAGE
      fi
      if grep -qiF '[accept load test]' <<< "$text"; then accept=--accept; fi
    - |
      mkdir -p tutti-results
      if [ -n "$TUTTI_NODES" ]; then set -- submit --wait --stop-on-exit --pass-env "$PLAN_ENV"; else set -- run; fi
      if [ "$FORK" != true ]; then set -- "$@" --baseline tutti-results $accept; fi
      tutti "$@" "$PLAN" --out result.json --out junit.xml --out report.html || status=$?
    - |
      if [ "$FORK" = true ]; then
        echo 'This merge request comes from a fork, so it is not compared with the default branch. Only fixed limits apply.'
        exit "$status"
      fi
      if [ -f result.json ] && [ -f tutti-results/latest.json ]; then
        tutti compare tutti-results/latest.json result.json --out comparison.html --out comparison.md || true
      fi
      if [ "$status" != 0 ] && [ -z "$accept" ]; then
        echo 'If the service is slower or the plan has changed on purpose, put [accept load test] into the title of the' \
          'merge request and run a new pipeline, or into the message of a commit that you push to the default branch.'
      fi
      if [ "$status" != 0 ] || [ "$RESULTS_POLICY" = pull ]; then exit "$status"; fi
    - |
      cd tutti-results
      # Repeating an old job must not undo a change that was accepted since.
      if [ -f accepted ] && [ "$CI_PIPELINE_ID" -le "$(cat accepted)" ]; then exit 0; fi
      if [ -n "$accept" ]; then echo "$CI_PIPELINE_ID" > accepted; fi
      # A pass that does not join the baseline must not push out one that does.
      if ! grep -q '"joins": true' ../result.json; then
        if ! ls pass-*.json > /dev/null 2>&1; then cp ../result.json latest.json; fi
        exit 0
      fi
      cp ../result.json latest.json
      cp latest.json "pass-$(date +%s%N).json"
      printf '%s\n' pass-*.json | head -n -10 | xargs rm -f
  artifacts:
    when: always
    paths: [result.json, report.html, comparison.html, comparison.md]
    reports:
      junit: junit.xml
