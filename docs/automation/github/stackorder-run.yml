# .github/workflows/stackorder-run.yml on the default branch: the jobs that a suil server starts. docs/automation/github-setup.md says more.
# Replace YOUR_ORG/suil@COMMIT with a repository that has suil's action.yml, and one of its commits.
name: stackorder run
run-name: stackorder ${{ inputs.mode }} ${{ inputs.run_id }} wave ${{ inputs.wave }}
on:
  workflow_dispatch:
    inputs:
      run_id: {type: string, required: true}
      mode: {type: string, required: true}
      wave: {type: string}
      sha: {type: string}
      stacks: {type: string, required: true}
permissions: {}
jobs:
  stack:
    name: ${{ inputs.mode }} wave ${{ inputs.wave }} ${{ matrix.key }}
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(inputs.stacks) }}
    runs-on: ubuntu-latest
    environment:
      name: ${{ matrix.environment }}
      # GitHub does not list plans as deployments. Remove this line if `default` has an App as protection rule.
      deployment: ${{ inputs.mode == 'apply' }}
    concurrency:
      group: stackorder-${{ inputs.mode == 'apply' && 'stack' || inputs.run_id }}-${{ matrix.key }}
      cancel-in-progress: false
      # Otherwise GitHub drops the second job that waits for a stack.
      queue: max
    permissions:
      id-token: write
      contents: read
      actions: read
      checks: write
    steps:
      - uses: YOUR_ORG/suil@COMMIT
        with:
          url: ${{ vars.SUIL_URL }}
          sha256: ${{ vars.SUIL_SHA256 }}
      - uses: hashicorp/setup-terraform@v3
        with:
          # The `tool_version` of the stack, or else the version at the end of this line.
          terraform_version: ${{ matrix.tool != 'tofu' && matrix.tool_version || '1.11.4' }}
          # The wrapper changes the output and the exit codes that suil reads.
          terraform_wrapper: false
      - uses: actions/checkout@v5
        with:
          ref: ${{ inputs.sha }}
          persist-credentials: false
      # Log in to your cloud here, such as with aws-actions/configure-aws-credentials and `role-to-assume: ${{ vars.AWS_ROLE }}`.
      - name: Work
        id: job
        # Inputs reach the shell only through `env`, so that it does not run them.
        env:
          MODE: ${{ inputs.mode }}
          RUN: ${{ inputs.run_id }}
          STACK: ${{ matrix.key }}
          SUIL_SERVER_URL: ${{ vars.STACKORDER_SERVER_URL }}
          GITHUB_TOKEN: ${{ github.token }}
        run: suil infra job "$MODE" --run "$RUN" --stack "$STACK"
      - uses: actions/upload-artifact@v7
        if: always() && steps.job.outputs.artifact != ''
        with:
          name: ${{ steps.job.outputs.artifact }}
          path: ${{ steps.job.outputs.file }}
          retention-days: 5
          overwrite: true
