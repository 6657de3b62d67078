about: chrony of a cloud image stays, with its sources
node: {id: ubuntu, release: 24}
config: {}
facts: [package chrony, timezone Etc/UTC]
operations: [run start of a time client]
