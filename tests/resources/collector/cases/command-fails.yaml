resources:
  - kind: command
    name: fails
    run: |
      echo the reason >&2
      false
      touch ROOT/never
    creates: ROOT/never
plan: [run fails]
fails: [the reason]
after: "[ ! -e never ]"
