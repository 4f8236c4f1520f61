global: {environment: test}
# Whether the application has objects with the release's name, which a dependency of version 0.7.0 does not allow.
web: true
