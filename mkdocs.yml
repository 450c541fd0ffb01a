# The documentation site, which `make docs` builds and a hub serves. docs/README.md gives the navigation.
site_name: Corbel
site_dir: .build/site
# Pages then also work as plain files.
use_directory_urls: false
strict: true
hooks: [Tools/corbel_dev/mkdocs_hooks.py]
not_in_nav: decisions/*
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  # An air-gapped site cannot download fonts.
  font: false
  features: [content.code.copy, navigation.footer, navigation.tabs, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
markdown_extensions:
  - pymdownx.superfences
  - tables
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
