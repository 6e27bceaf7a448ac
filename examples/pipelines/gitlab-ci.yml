# Runs a load test, and compares it with the last run of the default branch. Add this job to .gitlab-ci.yml, set PLAN, and
# set two CI/CD variables: TUTTI_URL to the address of a release's tutti-VERSION.tgz, and TUTTI_SHA256 to its checksum.
# To send the load from a cluster, also set TUTTI_NODES and API_AUTH_TOKEN.
load-test:
  image: node:24
  timeout: 30m
  variables:
    PLAN: load/plan.yaml
    # List the CI/CD variables that the plan reads:
    # PLAN_ENV: SHOP_TOKEN
  # Only the default branch writes the baseline.
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      variables: { BASELINE_POLICY: pull-push }
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      variables: { BASELINE_POLICY: pull }
  cache:
    key: load-test
    paths: [baseline.json]
    policy: $BASELINE_POLICY
    # Otherwise merge requests would not see the cache of a protected branch.
    unprotect: true
    # A run that failed becomes the baseline too. Otherwise a slowdown that you accept would fail every later run.
    when: always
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
    - if [ -n "$TUTTI_NODES" ]; then set -- submit --wait --stop-on-exit --pass-env "$PLAN_ENV"; else set -- run; fi
    # A failed threshold fails the job. Without a baseline, the thresholds that refer to it are skipped.
    - if [ -f baseline.json ]; then set -- "$@" --baseline baseline.json; fi
    - tutti "$@" "$PLAN" --out result.json --out junit.xml --out report.html || status=$?
    - if [ ! -f result.json ]; then exit "${status:-1}"; fi
    - mv baseline.json before.json 2> /dev/null || echo 'The default branch has no run to compare with yet.'
    - cp result.json baseline.json
    - if [ -f before.json ]; then tutti compare before.json result.json --out comparison.html --out comparison.md; fi
    - exit "${status:-0}"
  artifacts:
    when: always
    paths: [result.json, report.html, comparison.html, comparison.md]
    reports:
      junit: junit.xml
