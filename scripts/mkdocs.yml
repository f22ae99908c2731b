# The settings of `make site`. The navigation comes from docs/README.md (site_hooks.py).
site_name: Castle
docs_dir: ../docs
site_dir: ../.build/site
hooks: [site_hooks.py]
theme:
  name: readthedocs
  # The highlighter would be loaded from another host.
  highlightjs: false
# site_hooks.py copies this file.
extra_css: [site.css]
# These give lists, code blocks and anchors the meaning that they have on GitHub.
markdown_extensions:
  - mdx_truly_sane_lists
  - pymdownx.superfences
  - pymdownx.highlight: {use_pygments: false}
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
validation:
  nav: {omitted_files: warn}
  links: {anchors: warn, unrecognized_links: warn}
