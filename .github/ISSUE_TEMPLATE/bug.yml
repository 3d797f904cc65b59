name: Bug
description: Something is lost, changed, refused or slow, and should not be
body:
  - type: markdown
    attributes:
      value: |
        Please report vulnerabilities privately instead: see SECURITY.md.
  - type: textarea
    id: what
    attributes:
      label: What happens, and what did you expect?
      description: The whole message with its code, for example SLOT_REFUSED. Messages contain no secrets.
    validations:
      required: true
  - type: textarea
    id: reproduce
    attributes:
      label: How to reproduce it
      description: Options of the sink (without secrets), the table's DDL, a few rows.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version of questdb-sf (questdb-sf --version)
    validations:
      required: true
  - type: input
    id: around
    attributes:
      label: Spark, Java, Python, QuestDB, operating system
    validations:
      required: true
  - type: textarea
    id: state
    attributes:
      label: State
      description: The output of questdb-sf doctor SF_DIR with commit_on=store, and health from the query's progress.
  - type: textarea
    id: server
    attributes:
      label: Your server
      description: The report of questdb-sf verify SERVER --json. It has no secrets, hosts or users' names.
      render: json
