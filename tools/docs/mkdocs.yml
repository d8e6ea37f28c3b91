# The settings of ./dev docs, which adds the navigation from docs/README.md.
site_name: Kith
use_directory_urls: false # links name files, so that the site needs no web server
theme:
  name: material
  custom_dir: theme
  font: false # the theme's fonts come from Google
  logo: icon.svg
  favicon: icon.svg
  features: [navigation.tabs, navigation.sections, navigation.top]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-night, name: Switch to dark mode }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-sunny, name: Switch to light mode }
extra:
  generator: false
extra_css: [manual.css]
plugins:
  - search
markdown_extensions:
  - attr_list
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: { permalink: true, toc_depth: 3 }
