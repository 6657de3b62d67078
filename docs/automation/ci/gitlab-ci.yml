# .gitlab-ci.yml: a merge request is planned; after the merge a plan is made, and applied as it is once a person has
# looked at it. docs/automation/ci.md says what it needs.
stages: [plan, apply]

default:
  # A runner that reaches the nodes and has suil, git, ssh and curl.
  tags: [suil]
  before_script:
    - umask 077
    - mkdir -p ~/.ssh
    - printf '%s\n' "$SSH_KEY" >~/.ssh/id_ed25519
    - printf '%s\n' "$KNOWN_HOSTS" >~/.ssh/known_hosts
  after_script:
    - rm -f ~/.ssh/id_ed25519

variables:
  GIT_DEPTH: "0"

# A merge request: what it would change, on the nodes that it affects.
plan:
  stage: plan
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
  script:
    - suil validate
    - status=0
    - >-
      suil plan --affected "$CI_MERGE_REQUEST_DIFF_BASE_SHA" --detailed-exitcode
      --report markdown=plan.md --report junit=plan.xml || status=$?
    - >-
      curl --fail --silent --show-error --output /dev/null --header "PRIVATE-TOKEN: $COMMENT_TOKEN"
      --data-urlencode body@plan.md
      "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
    # 0: nothing to do, 2: something would change. Anything else is a failure.
    - '[ "$status" -eq 0 ] || [ "$status" -eq 2 ]'
  artifacts:
    when: always
    paths: [plan.md]
    reports:
      junit: plan.xml

# After the merge: the plan that is applied below and nothing else.
plan-main:
  stage: plan
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: suil
  script:
    - suil plan --node '*' --out plan.json --report markdown=plan.md
  artifacts:
    paths: [plan.json, plan.md, facts/]
    expire_in: 1 week

apply:
  stage: apply
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
  environment: production
  resource_group: suil
  script:
    # Refused with status 3 where a node, the data, a module or suil moved since the plan was made.
    - suil apply --plan plan.json --confirm --report markdown=apply.md --report junit=apply.xml
  artifacts:
    when: always
    paths: [apply.md, .runs/]
    reports:
      junit: apply.xml
