# The project's own linters as hooks of pre-commit (https://pre-commit.com, not installed by `make setup`). Nothing is downloaded:
# `language: system` runs what `make setup` has installed. `make format` repairs what can be repaired.
repos:
  - repo: local
    hooks:
      - id: python-lint
        name: ruff and mypy
        entry: .venv/bin/python tools/python_lint.py
        language: system
        types_or: [python, toml]
        pass_filenames: false
      - id: java-lint
        name: google-java-format and checkstyle
        entry: bash -c '. tools/env.sh && run_gradle -q lint'
        language: system
        types_or: [java, xml]
        pass_filenames: false
      - id: links
        name: links, options and class names of the pages
        entry: .venv/bin/python -m pytest -q tests/lint
        language: system
        types: [markdown]
        pass_filenames: false
