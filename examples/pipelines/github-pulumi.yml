# Deploys each commit with `pulumi up`, which promotes it only if its load test passes. Save this as
# .github/workflows/deploy.yml. It expects the program of examples/pulumi, with its stack file, in the folder deploy.
name: Deploy

on:
  push:
    branches: [main]

permissions:
  contents: read
  id-token: write

# All runs of this workflow use the same stack, so each waits until the previous one has ended.
concurrency: deploy

env:
  STACK: dev
  # Build and push this image in an earlier job.
  IMAGE: ${{ vars.IMAGE_REPOSITORY }}:${{ github.sha }}
  PULUMI_BACKEND_URL: gs://${{ vars.GOOGLE_PROJECT }}-tutti-state
  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}

jobs:
  deploy:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
        working-directory: deploy
    steps:
      # The checkout comes first, because it would delete the file that the login writes.
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      # Without a command, this only installs Pulumi.
      - uses: pulumi/actions@v6
      - run: npm ci

      - uses: google-github-actions/auth@v3
        with:
          workload_identity_provider: ${{ vars.GOOGLE_IDENTITY_PROVIDER }}
          service_account: deploy@${{ vars.GOOGLE_PROJECT }}.iam.gserviceaccount.com

      # An unchanged test never runs again by itself. The attempt is a trigger, so "Re-run job" tests again.
      # With exec, a cancellation reaches Pulumi, which then unlocks the stack.
      - name: Deploy, test and promote
        run: >-
          exec pulumi up --stack "$STACK" --yes --skip-preview --suppress-outputs --color never
          --config "image=$IMAGE" --config "attempt=$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT"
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
