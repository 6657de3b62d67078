node: {family: debian, release: 99}
fails: "does not know Docker's repository for release 99, expected `docker.source: distribution`"
