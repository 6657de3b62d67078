# .github/workflows/suil.yml on the default branch: plans and applies pull requests without a server. docs/automation/github-actions.md says more.
# Replace YOUR_ORG/suil@COMMIT with a repository that has suil's action.yml, and one of its commits.
name: suil
on:
  pull_request:
    types: [opened, synchronize, reopened, ready_for_review, edited, closed]
  issue_comment:
    types: [created]
  push:
    # Your default branch: a commit that no pull request has applied gets a check.
    branches: [main]
  schedule:
    # Checks all stacks for drift.
    - cron: 17 4 * * *
permissions: {}
env:
  # Each stack is applied in the GitHub environment that stackorder.yaml gives it, or else in `apply`.
  SUIL_JOB_PER_ENVIRONMENT: true
jobs:
  # Answers a command and checks the rules. It has no credentials, and runs no code of the pull request.
  command:
    # The job checks the permission. `author_association` cannot, since it hides members with a private membership.
    if: >-
      github.event_name == 'push' || github.event_name == 'issue_comment' && github.event.issue.pull_request && github.event.comment.user.type == 'User'
      && (contains(github.event.comment.body, 'suil') || contains(github.event.comment.body, 'stackorder'))
    runs-on: ubuntu-latest
    # One job at a time for each pull request. Without `queue`, GitHub drops the second job that waits.
    concurrency:
      group: suil-${{ github.event.issue.number || github.sha }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: write
      pull-requests: write
      checks: write
      statuses: write
      actions: read
    outputs:
      next: ${{ steps.command.outputs.next }}
      head: ${{ steps.command.outputs.head }}
      environments: ${{ steps.command.outputs.environments }}
    steps:
      - uses: YOUR_ORG/suil@COMMIT
        with:
          url: ${{ vars.SUIL_URL }}
          sha256: ${{ vars.SUIL_SHA256 }}
      - id: command
        run: suil infra job command
        env:
          GITHUB_TOKEN: ${{ github.token }}

  # Plans a pull request, cleans up after it, or checks for drift.
  plan:
    needs: command
    # Forks get no secrets.
    if: >-
      !cancelled() && (needs.command.outputs.next == 'plan' || github.event_name == 'schedule'
      || github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository)
    runs-on: ubuntu-latest
    environment: default
    concurrency:
      group: suil-${{ github.event.pull_request.number || github.event.issue.number || 'drift' }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: write
      pull-requests: write
      checks: write
      statuses: write
      issues: write
      actions: read
      id-token: write
    steps:
      - uses: YOUR_ORG/suil@COMMIT
        with:
          url: ${{ vars.SUIL_URL }}
          sha256: ${{ vars.SUIL_SHA256 }}
      - uses: actions/checkout@v5
        with:
          # The head of the pull request. The default branch for drift, and for a comment on a fork's pull request.
          ref: ${{ github.event.pull_request.head.sha || needs.command.outputs.next == 'plan' && needs.command.outputs.head || '' }}
          persist-credentials: false
      # Reads `tool_version`. Errors in the settings do not stop the job here, so that suil can report them in the pull request.
      - id: versions
        run: |
          suil infra graph --output json |
            jq -r '[.stacks[]? | select(.tool_version != "")] | unique_by(.tool)[] | .tool + "=" + .tool_version' >>"$GITHUB_OUTPUT" || true
      - uses: hashicorp/setup-terraform@v3
        with:
          terraform_version: ${{ steps.versions.outputs.terraform || '1.11.4' }}
          # The wrapper changes the output and the exit codes that suil reads.
          terraform_wrapper: false
      # Log in to your cloud here, such as with aws-actions/configure-aws-credentials and `role-to-assume: ${{ vars.AWS_ROLE }}`.
      - run: suil infra job here
        env:
          GITHUB_TOKEN: ${{ github.token }}

  # Applies the commit that the rules have accepted, and does nothing else. It runs once for each environment.
  apply:
    needs: command
    if: needs.command.outputs.next == 'apply'
    strategy:
      fail-fast: false
      max-parallel: 1
      matrix:
        environment: ${{ fromJSON(needs.command.outputs.environments) }}
    runs-on: ubuntu-latest
    environment: ${{ matrix.environment }}
    concurrency:
      group: suil-${{ github.event.issue.number }}
      cancel-in-progress: false
      queue: max
    permissions:
      contents: write
      pull-requests: write
      checks: write
      statuses: write
      actions: read
      id-token: write
    steps:
      - uses: YOUR_ORG/suil@COMMIT
        with:
          url: ${{ vars.SUIL_URL }}
          sha256: ${{ vars.SUIL_SHA256 }}
      - uses: actions/checkout@v5
        with:
          ref: ${{ needs.command.outputs.head }}
          persist-credentials: false
      # Reads `tool_version`. Errors in the settings do not stop the job here, so that suil can report them in the pull request.
      - id: versions
        run: |
          suil infra graph --output json |
            jq -r '[.stacks[]? | select(.tool_version != "")] | unique_by(.tool)[] | .tool + "=" + .tool_version' >>"$GITHUB_OUTPUT" || true
      - uses: hashicorp/setup-terraform@v3
        with:
          terraform_version: ${{ steps.versions.outputs.terraform || '1.11.4' }}
          # The wrapper changes the output and the exit codes that suil reads.
          terraform_wrapper: false
      # Log in to your cloud here.
      - id: job
        run: suil infra job accepted
        env:
          GITHUB_TOKEN: ${{ github.token }}
          SUIL_JOB_ENVIRONMENT: ${{ matrix.environment }}
          SUIL_STATE_KEY: ${{ secrets.SUIL_STATE_KEY }}
      # Keeps a state that Terraform could not save.
      - uses: actions/upload-artifact@v7
        if: always() && steps.job.outputs.artifact != ''
        with:
          name: ${{ steps.job.outputs.artifact }}
          path: ${{ steps.job.outputs.file }}
