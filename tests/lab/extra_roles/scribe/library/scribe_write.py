"""Appends a name and the id of this process to /var/tmp/scribe."""

import os
import time

from ansible.module_utils.basic import AnsibleModule


def main() -> None:
    module = AnsibleModule(argument_spec={"name": {"type": "str"}, "rounds": {"type": "int"}})
    for _ in range(module.params["rounds"]):
        with open("/var/tmp/scribe", "a", encoding="ascii") as file:
            file.write("%s %d\n" % (module.params["name"], os.getpid()))
        time.sleep(0.1)
    module.exit_json(changed=True)


if __name__ == "__main__":
    main()
