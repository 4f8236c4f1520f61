# An application's chart with the usual names and labels. Tests copy it, and put the chart into charts/kvstore.
apiVersion: v2
name: shop
version: 1.0.0
dependencies:
  - {name: kvstore, version: ">=0.7.0", condition: kvstore.enabled}
