about: a layer that differs is applied by its saved plan, in the order of the facts
node: {family: debian, release: 12}
config: {layers: [network/prod, web/prod]}
collected:
  network/prod: {cidr: 10.0.0.0/16}
  layers:
    network/prod: {clean: true, folder: infra/stacks/network/layers/prod/stacks.out}
    web/prod:
      clean: false
      folder: infra/stacks/web/layers/prod/stacks.out
      plan: 2f1c
      changes:
        - {address: terraform_data.new, action: add}
        - {address: terraform_data.old, action: destroy}
      outputs: [{output: url, action: change}]
resources: []
operations: ["apply web/prod: 1 to add, 1 to destroy"]
check: ["layer `web/prod` is not as planned: Terraform would still change it"]
