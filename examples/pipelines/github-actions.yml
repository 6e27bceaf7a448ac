# Runs a load test, and compares it with the recent passes of the main branch. Save this as .github/workflows/load-test.yml,
# and fill in `env`. To send the load from a cluster, also set the variable TUTTI_NODES and the secret API_AUTH_TOKEN.
# To accept a change on purpose, put [accept load test] into the pull request's title, and keep it in the merge's message.
name: Load test

on:
  push:
    branches: [main]
  pull_request:
    # A repeated job still sees the old title, so an edit starts a new one.
    types: [opened, synchronize, reopened, edited]

permissions:
  contents: read

# Each run of the main branch needs the cache of the one before, and none may be cancelled, because it may accept a change.
concurrency:
  group: load-test-${{ github.ref }}
  queue: max

env:
  PLAN: load/plan.yaml
  # The address and the checksum of a release are here, because a pull request from a fork gets no variables.
  TUTTI_URL: https://downloads.example/tutti-VERSION.tgz
  TUTTI_SHA256: the sha256sum of that file

jobs:
  load-test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      ACCEPT: ${{ contains(github.event.pull_request.title || join(github.event.commits.*.message), '[accept load test]') }}
      # A fork gets neither your cluster nor your secrets, so its times may not be comparable.
      FORK: ${{ github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name != github.repository }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false

      # The package "tutti" in npm's public registry is somebody else's.
      - name: Install tutti
        run: |
          archive=$(mktemp -d)/tutti.tgz
          curl -fsSL --retry 3 --output "$archive" "${TUTTI_URL:?}"
          echo "${TUTTI_SHA256:?}  $archive" | sha256sum --check
          npm install --global "$archive"

      # Start or deploy your site here.

      # A cache cannot be replaced, so each run has a key of its own, and the prefix finds the newest.
      - name: Get the results of the main branch
        if: ${{ env.FORK != 'true' }}
        uses: actions/cache/restore@v6
        with:
          path: tutti-results
          key: tutti-results-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: tutti-results-

      - name: Run the plan
        id: plan
        env:
          TUTTI_NODES: ${{ vars.TUTTI_NODES }}
          TUTTI_TRUST_NETWORK: ${{ vars.TUTTI_TRUST_NETWORK }}
          API_AUTH_TOKEN: ${{ secrets.API_AUTH_TOKEN }}
          # List the variables that the plan reads, and set them:
          # PLAN_ENV: SHOP_TOKEN
          # SHOP_TOKEN: ${{ secrets.SHOP_TOKEN }}
        run: |
          mkdir -p tutti-results
          if [ -n "$TUTTI_NODES" ]; then set -- submit --wait --stop-on-exit --pass-env "$PLAN_ENV"; else set -- run; fi
          if [ "$FORK" != true ]; then
            set -- "$@" --baseline tutti-results
            if [ "$ACCEPT" = true ]; then set -- "$@" --accept; fi
          fi
          # When you cancel the job, GitHub signals only this shell, so tutti takes its place.
          exec tutti "$@" "$PLAN" --out result.json --out result.md --out report.html

      - name: Write the summary
        if: ${{ !cancelled() && steps.plan.outcome != 'skipped' }}
        env:
          OUTCOME: ${{ steps.plan.outcome }}
        run: |
          say() { printf '%s\n\n' "$*" | tee -a "$GITHUB_STEP_SUMMARY"; }
          if [ "$FORK" = true ]; then
            say 'This pull request comes from a fork, so it is not compared with the main branch. Only fixed limits apply.'
          elif [ "$OUTCOME" = failure ] && [ "$ACCEPT" != true ]; then
            say 'If the service is slower or the plan has changed on purpose, put [accept load test] into the title of the' \
              'pull request, or into the message of a commit that you push to the main branch.'
          fi
          if [ ! -f result.json ]; then say 'There is no result. The log of "Run the plan" says why.'; exit 0; fi
          if [ -f tutti-results/latest.json ] &&
            tutti compare tutti-results/latest.json result.json --out comparison.md --out comparison.html; then
            printf '\n' | cat comparison.md - >> "$GITHUB_STEP_SUMMARY"
          fi
          cat result.md >> "$GITHUB_STEP_SUMMARY"

      - name: Upload the reports
        if: ${{ always() && hashFiles('result.json') != '' }}
        uses: actions/upload-artifact@v7
        with:
          name: load-test
          path: |
            result.json
            report.html
            comparison.html

      # GitHub skips the last two steps after a failure.
      - name: Keep this pass
        id: keep
        if: ${{ github.event_name == 'push' && github.ref == 'refs/heads/main' }}
        run: |
          cd tutti-results
          # Repeating an old job must not undo a change that was accepted since.
          if [ -f accepted ] && [ "$GITHUB_RUN_ID" -le "$(cat accepted)" ]; then exit 0; fi
          if [ "$ACCEPT" = true ]; then echo "$GITHUB_RUN_ID" > accepted; fi
          # A pass that does not join the baseline must not push out one that does.
          if ! grep -q '"joins": true' ../result.json; then
            if ! ls pass-*.json > /dev/null 2>&1; then cp ../result.json latest.json; fi
            exit 0
          fi
          cp ../result.json latest.json
          cp latest.json "pass-$(date +%s%N).json"
          printf '%s\n' pass-*.json | head -n -10 | xargs rm -f
      - name: Save the results
        if: ${{ steps.keep.outcome == 'success' }}
        uses: actions/cache/save@v6
        with:
          path: tutti-results
          key: tutti-results-${{ github.run_id }}-${{ github.run_attempt }}
