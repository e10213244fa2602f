---
argument_specs:
  check: {short_description: Does nothing., options: {}}
  main:
    short_description: Writes who changes the node into /var/tmp/scribe.
    options:
      scribe_name: {type: str, default: nobody, description: The name that is written.}
      scribe_rounds: {type: int, default: 1, description: "How often the first task writes it, ten times a second."}
  upgrade: {short_description: Does nothing., options: {}}
  verify: {short_description: Reports a healthy service., options: {}}
  cleanup: {short_description: Does nothing., options: {}}
  forget: {short_description: Does nothing., options: {}}
