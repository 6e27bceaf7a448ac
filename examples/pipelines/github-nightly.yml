# Runs a load test every night on a stack that sleeps in between. Save this as .github/workflows/nightly-load-test.yml.
# "A nightly test" in docs/reference/pipelines.md says how to create the stack.
name: Nightly load test

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read
  id-token: write

# All runs use the same stack, so only one runs at a time. Only one more waits: GitHub cancels it when another arrives.
concurrency: nightly-load-test

env:
  PLAN: load/plan.yaml
  STACK: nightly
  TUTTI_CLOUD_STATE: gs://${{ vars.GOOGLE_PROJECT }}-tutti-state
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

jobs:
  load-test:
    runs-on: ubuntu-latest
    timeout-minutes: 50
    steps:
      # The checkout comes first, because it would delete the file that the login writes.
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false

      # The package "tutti" in npm's public registry is somebody else's.
      - name: Install tutti
        env:
          TUTTI_URL: ${{ vars.TUTTI_URL }}
          TUTTI_SHA256: ${{ vars.TUTTI_SHA256 }}
          TUTTI_CLOUD_URL: ${{ vars.TUTTI_CLOUD_URL }}
          TUTTI_CLOUD_SHA256: ${{ vars.TUTTI_CLOUD_SHA256 }}
        run: |
          cd "$(mktemp -d)"
          curl -fsSL --retry 3 --output tutti.tgz "${TUTTI_URL:?}" --output cloud.tgz "${TUTTI_CLOUD_URL:?}"
          printf '%s  %s\n' "${TUTTI_SHA256:?}" tutti.tgz "${TUTTI_CLOUD_SHA256:?}" cloud.tgz | sha256sum --check --strict
          npm install --global ./tutti.tgz ./cloud.tgz

      # This writes a file with which tutti and Pulumi get new tokens for as long as the job runs.
      - uses: google-github-actions/auth@v3
        with:
          workload_identity_provider: ${{ vars.GOOGLE_IDENTITY_PROVIDER }}
          service_account: load-test@${{ vars.GOOGLE_PROJECT }}.iam.gserviceaccount.com

      # A failed threshold fails the job. The timeout includes the start of the machines.
      - name: Run the plan
        id: plan
        run: >-
          exec tutti cloud upload "$PLAN" --stack "$STACK" --wait --timeout 2400
          --out result.json --out result.md --out report.html

      - name: Stop the load
        if: ${{ cancelled() && steps.plan.outcome == 'cancelled' }}
        run: tutti cloud stop --all --stack "$STACK"

      - name: Write the summary
        if: ${{ !cancelled() && hashFiles('result.md') != '' }}
        run: cat result.md >> "$GITHUB_STEP_SUMMARY"

      - name: Upload the reports
        if: ${{ !cancelled() && hashFiles('result.json') != '' }}
        uses: actions/upload-artifact@v7
        with:
          name: load-test
          path: |
            result.json
            report.html
