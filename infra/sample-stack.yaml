# A stack to begin with: copy this file to Pulumi.NAME.yaml, and run `pulumi stack init NAME`.
# docs/guides/google-cloud.md explains the login, the passphrase and the two APIs that you enable first.
# docs/reference/google-cloud.md lists all keys.
config:
  # Add your project here, or with `pulumi up --config gcp:project=ID`.
  # gcp:project: my-project

  # Each region gets one node. Three nodes cost about 0.25 USD an hour; their traffic is extra.
  tutti:regions:
    - us-central1
    - europe-west1
    - asia-northeast1
  # Your plan, relative to this folder. Its target must be on the internet, and yours to test.
  tutti:plan: ../plan.yaml
  # Plans that you upload get the values of tutti:variables too, such as the address of your staging system.
  tutti:uploadVariables: true
  # `pulumi up` waits for the result, and fails if the test does.
  tutti:wait: true
  # Thresholds such as `p95 < baseline + 20%` compare each test with the last five that passed (docs/guides/gate.md).
  # Name the image or commit that you test with `pulumi up --config tutti:revision=NAME`. Each new one gets a run.
  # gce for Compute Engine, or cloudrun.
  tutti:runtime:
    kind: gce
