packages:
  names:
    # Container images come with curl-minimal, which conflicts with curl. A node that has curl keeps it.
    curl: curl-minimal
