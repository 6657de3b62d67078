# .github/workflows/suil.yml on the default branch: plans and applies pull requests without a server. docs/automation/github-actions.md says more.
name: suil
on:
  pull_request:
    types: [opened, synchronize, reopened, ready_for_review, edited, closed]
  issue_comment:
    types: [created]
  schedule:
    # Checks all stacks for drift.
    - cron: 17 4 * * *
permissions: {}
jobs:
  stacks:
    # Forks get no secrets. Of comments, only those of people who work on the repository start a job.
    if: >-
      github.event_name == 'schedule'
      || github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
      || github.event_name == 'issue_comment' && github.event.issue.pull_request && github.event.comment.user.type == 'User'
      && contains(fromJSON('["OWNER", "MEMBER", "COLLABORATOR"]'), github.event.comment.author_association)
      && (contains(github.event.comment.body, 'suil') || contains(github.event.comment.body, 'stackorder'))
    # A runner with suil, git, and Terraform or OpenTofu.
    runs-on: [self-hosted, suil]
    # Plans run in `default`, and everything else that a comment starts in `apply`.
    environment: ${{ github.event_name == 'issue_comment' && !contains(github.event.comment.body, 'suil plan') && 'apply' || 'default' }}
    # One job at a time for each pull request. Without `queue`, GitHub drops the second job that waits.
    concurrency:
      group: suil-${{ github.event.pull_request.number || github.event.issue.number || 'drift' }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: write
      pull-requests: write
      checks: write
      issues: write
      actions: read
      id-token: write
    steps:
      # A comment does not say whether the pull request comes from a fork, whose code is never fetched. The head of another one
      # is the end of a branch of this repository.
      - id: comment
        if: github.event_name == 'issue_comment'
        env:
          TOKEN: ${{ github.token }}
          PULL: refs/pull/${{ github.event.issue.number }}/head
        run: |
          login=$(printf 'x-access-token:%s' "$TOKEN" | base64 | tr -d '\n')
          export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=http.extraheader GIT_CONFIG_VALUE_0="Authorization: Basic $login"
          git ls-remote "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$PULL" 'refs/heads/*' |
              awk -v pull="$PULL" '$2 == pull { head = $1 } $2 != pull { own[$1] = 1 } END { if (head in own) print "head=" head }' >>"$GITHUB_OUTPUT"
      - uses: actions/checkout@v5
        with:
          # The head of the pull request. The default branch for drift, and for a comment on a fork's pull request.
          ref: ${{ github.event.pull_request.head.sha || steps.comment.outputs.head || '' }}
          persist-credentials: false
      # Log in to your cloud here, such as with aws-actions/configure-aws-credentials and `role-to-assume: ${{ vars.AWS_ROLE }}`.
      - run: suil infra job here
        env:
          GITHUB_TOKEN: ${{ github.token }}
