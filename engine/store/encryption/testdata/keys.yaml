# For tests only: everybody knows this material.
keys:
  - name: server # the first
    aliases: [alias/aws/sqs]
    enabled: true # for now
    versions:
      - version: 1
        material: AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=
