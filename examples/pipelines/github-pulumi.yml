# Deploys the newest commit with `pulumi up`, which promotes it only if its load test passes. Save this as
# .github/workflows/deploy.yml. "Deploying with Pulumi" in docs/reference/pipelines.md has the commands that create the
# account, the state bucket and the stack in the folder deploy.
name: Deploy

on:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      commit:
        description: To roll back, the whole hash of a commit that has passed

permissions:
  contents: read
  id-token: write

# All runs use the same stack, so only one runs at a time. Only one more waits: GitHub cancels it when another arrives, so
# a commit may be deployed only as a part of the next one.
concurrency: deploy

env:
  STACK: dev
  # Build and push this image in an earlier job.
  IMAGE: ${{ vars.IMAGE_REPOSITORY }}:${{ inputs.commit || github.sha }}
  # A repeated job has a new attempt, so it rolls out and tests again.
  ATTEMPT: ${{ github.run_id }}-${{ github.run_attempt }}
  PULUMI_BACKEND_URL: gs://${{ vars.GOOGLE_PROJECT }}-tutti-state
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

jobs:
  deploy:
    runs-on: ubuntu-latest
    # A run that is started by hand on another branch must not deploy that branch.
    if: github.ref == 'refs/heads/main'
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
        working-directory: deploy
    steps:
      # The checkout comes first, because it would delete the file that the login writes.
      - uses: actions/checkout@v5

      # A repeated run keeps its commit, and GitHub does not promise the order of runs. To roll back, start the workflow by hand.
      - name: Refuse an older commit
        run: |
          newest=$(git ls-remote --exit-code origin "$GITHUB_REF" | cut -f1)
          if [ "$newest" != "$GITHUB_SHA" ]; then
            echo "::error::Nothing was deployed, because the branch is at $newest now. If that commit's run was cancelled, re-run it."
            exit 1
          fi

      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      # Without a command, this only installs Pulumi.
      - uses: pulumi/actions@v7
      - run: npm ci

      - uses: google-github-actions/auth@v3
        with:
          workload_identity_provider: ${{ vars.GOOGLE_IDENTITY_PROVIDER }}
          service_account: load-test@${{ vars.GOOGLE_PROJECT }}.iam.gserviceaccount.com

      # With exec, a cancellation reaches Pulumi, which then unlocks the stack.
      - name: Deploy, test and promote
        run: >-
          exec pulumi up --stack "$STACK" --yes --skip-preview --suppress-outputs --color never
          > >(tee -i up.log) 2>&1

      # After a failed update, the stack's outputs may be those of an earlier test, so the summary comes from the log.
      - name: Write the summary
        if: ${{ !cancelled() && hashFiles('deploy/up.log') != '' }}
        run: |
          {
            echo '### Load test'
            echo '```text'
            sed -n '/^Diagnostics:/,$p; /^error:/p' up.log | uniq
            echo '```'
          } >> "$GITHUB_STEP_SUMMARY"
