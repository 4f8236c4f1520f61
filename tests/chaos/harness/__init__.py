"""The library for tests on real nodes. See tests/README.md."""
