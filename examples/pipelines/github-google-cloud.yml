# Runs a load test from Google Cloud without a key of a service account, and deletes the machines even if the test is
# cancelled. Save this as .github/workflows/cloud-load-test.yml. "Google Cloud without keys" in
# docs/reference/pipelines.md lists the variables and the secret to set, and the commands that prepare the project.
name: Load test from Google Cloud

on: workflow_dispatch

permissions:
  contents: read
  id-token: write

# All runs use the same stack, so only one runs at a time. Only one more waits: GitHub cancels it when another arrives.
concurrency: cloud-load-test

env:
  PLAN: load/plan.yaml
  REGIONS: us-central1,europe-west1,asia-northeast1
  STACK: ci
  PROJECT: ${{ vars.GOOGLE_PROJECT }}
  TUTTI_CLOUD_STATE: gs://${{ vars.GOOGLE_PROJECT }}-tutti-state
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

jobs:
  load-test:
    runs-on: ubuntu-latest
    timeout-minutes: 50
    steps:
      # The checkout comes first, because it would delete the file that the login writes.
      - uses: actions/checkout@v5
      - &node
        uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false

      # The package "tutti" in npm's public registry is somebody else's.
      - &install
        name: Install tutti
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
      - &login
        id: login
        uses: google-github-actions/auth@v3
        with:
          workload_identity_provider: ${{ vars.GOOGLE_IDENTITY_PROVIDER }}
          service_account: load-test@${{ vars.GOOGLE_PROJECT }}.iam.gserviceaccount.com

      # With always(), a cancellation lets this step finish, so that Pulumi records everything that it has created.
      # The machines stop by themselves after maxRunMinutes; raise it, and timeout-minutes, for a longer plan.
      - name: Create the stack
        if: ${{ always() && steps.login.outcome == 'success' }}
        run: >-
          exec tutti cloud up --yes --no-wait --stack "$STACK" --project "$PROJECT" --regions "$REGIONS"
          --set runtime.maxRunMinutes=60 --set keepResults=false

      # A failed threshold fails the job. The timeout includes the start of the machines.
      - name: Run the plan
        id: plan
        run: >-
          exec tutti cloud upload "$PLAN" --stack "$STACK" --wait --timeout 900
          --out result.json --out result.md --out report.html

      # The next job stops the load too, but may have to wait for a runner.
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

  # This job has its own runner, so it also runs if the first one was lost. If it fails, run it again.
  clean-up:
    needs: load-test
    if: ${{ always() }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - *node
      - *install
      - *login
      - name: Delete the stack
        run: exec tutti cloud destroy --yes --stack "$STACK"
