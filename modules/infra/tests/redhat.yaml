about: a layer that waits for another one is not applied; it comes after that
node: {family: redhat, release: 9}
config: {root: trees/main, layers: [network/prod, web/prod], tool: tofu}
collected:
  layers:
    network/prod:
      clean: false
      folder: trees/main/stacks/network/layers/prod/stacks.out
      plan: 2f1c
      changes: []
      outputs: [{output: cidr, action: add}]
    web/prod:
      clean: false
      folder: trees/main/stacks/web/layers/prod/stacks.out
      waits: "`network/prod` comes before it"
operations: ["apply network/prod: outputs to change"]
check: ["layer `network/prod` is not as planned: Terraform would still change it"]
