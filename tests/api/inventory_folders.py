"""Generates inventory folders in the forms that people write. It knows nothing of what they mean."""

import json
import pathlib
import random

# Values as they are typed in each format.
TYPED = {
    "yaml": [
        "plain",
        "yes",
        "No",
        "off",
        "012",
        "0644",
        "0x1f",
        "1e3",
        "1.5e+3",
        "1_000",
        "12:30",
        "1.10",
        "20.10.24",
        "2026-11-30",
        "~",
        "''",
        "'no'",
        '"a: b # c"',
        "Größe",
        "a#b",
        "[1, a, [on]]",
        "{k: v, n: {m: 08}}",
        "!!str 5",
        "!unsafe '{{ raw }}'",
        "-0",
        ".5",
        '"\\u00e4\\t"',
        "-7",
    ],
    "json": [
        '"plain"',
        '"yes"',
        "1e3",
        "1.10",
        "null",
        "true",
        '"0644"',
        '[1, {"k": false}]',
        '"\\ud83d\\ude00"',
        '"a\\/b"',
        "{}",
    ],
    "ini": [
        "plain",
        "yes",
        "false",
        "True",
        "012",
        "0o14",
        "1e3",
        "1.10",
        "20.10.24",
        "'a b'",
        "None",
        "[1,2]",
        "Größe",
        "1_000",
        "a=b",
    ],
}
# Only Ansible reads these, or clusterctl reads them otherwise and says so.
RARE_YAML = {
    "merged": "{<<: {a: 1, b: 2}, b: 3}",
    "stamp": "2026-11-30 10:00:00",
    "keyed": "{0: a, yes: b}",
    "huge": "123456789012345678901234567890",
}
CONNECTION = {
    "ansible_user": ["root", "ops"],
    "ansible_ssh_user": ["deploy"],
    "ansible_port": ["22", "2200"],
    "ansible_ssh_port": ["2222"],
}
OTHER_GROUPS = ["rack1", "rack2", "Rack3", "dc_a", "zone-b", "all_nodes", "z"]
# The name of a file, its text, and the line of its mistake.
MISTAKES = [
    ("zz.yml", "g:\n  hosts: {x1: }\ng:\n  hosts: {x2: }\n", 3),
    ("zz.yml", "g:\n\thosts:\n\t\tx1:\n", 2),
    ("zz.ini", "[g]\nx[5:1]\n", 2),
    ("zz.ini", "[g]\nx1\nx2 oops\n", 3),
    ("zz.ini", "[g]\nx1\n[nowhere:vars]\na=1\n", 3),
    ("zz.yml", "g:\n  hosts:\n    x_1:\n", 3),
    ("zz.yml", "g:\n  hosts:\n    x1: {a: .inf}\n", 3),
    ("zz.yml", 'g:\n  hosts:\n    x1: {a: 1}\n  vars:\n    a: "open\nh:\n  hosts:\n', 5),
]


def as_yaml(tree, indent):
    lines = []
    for key, value in tree.items():
        start = " " * indent + (f'"{key}"' if key.startswith("[") else key) + ":"
        lines.append(start + "\n" + as_yaml(value, indent + 2) if isinstance(value, dict) else f"{start} {value}\n")
    return "".join(lines)


def as_json(tree):
    if not isinstance(tree, dict):
        return tree
    return "{" + ",\n\t".join(f"{json.dumps(key)}: {as_json(value)}" for key, value in tree.items()) + "}"


def as_ini(tree):
    text = ""
    for group, body in tree.items():
        hosts = [
            " ".join([host, *(f"{name}={value}" for name, value in own.items())])
            for host, own in body.get("hosts", {}).items()
        ]
        text += "\n".join(
            [
                f"[{group}]",
                *hosts,
                "; a comment",
                f"[{group}:vars]",
                *(f"{name} = {value}" for name, value in body.get("vars", {}).items()),
                f"[{group}:children]",
                *body.get("children", {}),
                as_ini(body.get("children", {})),
            ]
        )
    return text


class Folder:
    """`path` is for clusterctl and `arguments` for ansible-inventory.

    `mistake` is the "file:line" of a planted one, if any.
    """

    def __init__(self, seed: int, top: pathlib.Path):
        self.chance, self.top, self.mistake = random.Random(seed), top, None
        self.fancy = self.sometimes(0.3)  # It may use the forms that only Ansible reads.
        self.groups = self.chance.sample(OTHER_GROUPS, self.chance.randint(0, 5))  # A group holds only later ones.
        self.hosts = self.some_hosts()
        shape = self.chance.choice(["file", "folder", "inner", "inner"])
        inventory = top / "inventory" if shape == "inner" else top
        files = [
            self.write_inventory(inventory, number)
            for number in range(1 if shape == "file" else self.chance.randint(1, 3))
        ]
        for root in sorted({inventory, top}):
            self.write_variables(
                root / "group_vars", ["all", "ungrouped", "service-master", "service-worker", "absent", *self.groups]
            )
            self.write_variables(root / "host_vars", ["m1", "m2.example.com", "w1", "w02", "lone", "absent"])
        if shape != "file" and self.sometimes(0.1):
            name, text, line = self.chance.choice(MISTAKES)
            self.write(inventory / name, text)
            self.mistake = f"{name}:{line}"
        self.path = files[0] if shape == "file" else top
        self.arguments = [
            "-i",
            str(files[0] if shape == "file" else inventory),
            *(["--playbook-dir", str(top)] if shape == "inner" else []),
        ]

    def sometimes(self, share):
        return self.chance.random() < share

    def shuffled(self, tree):
        return dict(self.chance.sample(list(tree.items()), len(tree)))

    def write(self, path, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.replace("\n", "\r\n" if self.sometimes(0.1) else "\n").encode())
        return path

    def some_hosts(self):
        """{pattern: its host group or None}"""
        masters = ["m1", "m2.example.com", "M3"] + ["m4.example.com:2022"] * self.fancy
        workers = ["w1", "w[01:03]", "w[8:10].example.com", "[1:2]w"] + [
            "r[a:b]w[1:2]",
            "s[1:5:2]",
            "p[1:2]:2022",
        ] * self.fancy
        pool = [
            *((name, "service-master") for name in masters),
            *((name, "service-worker") for name in workers),
            ("lone", None),
            ("192.0.2.77", None),
        ]
        rare = [("localhost", None)] * self.sometimes(0.1) + [("u[08:100]", None)] * self.sometimes(0.01)
        return dict(self.chance.sample(pool, self.chance.randint(1, 6)) + rare)

    def variables(self, form, most=3):
        out = {
            f"v{self.chance.randint(0, 5)}": self.chance.choice(TYPED[form])
            for _ in range(self.chance.randint(0, most))
        }
        texts = {name: self.chance.choice(values) for name, values in CONNECTION.items() if self.sometimes(0.07)}
        if self.sometimes(0.15):
            texts["site"] = self.chance.choice(["north", "south"])
        if self.sometimes(0.03):
            texts["title"] = self.chance.choice(["{{ inventory_hostname }}@{{site}}", "at {{ site }}"])
        out.update({name: text if text.isdigit() else json.dumps(text) for name, text in texts.items()})
        if form == "yaml" and self.sometimes(0.005):
            name = self.chance.choice(list(RARE_YAML) if self.fancy else ["keyed", "huge"])
            out[name] = RARE_YAML[name]
        return self.shuffled(out)

    def host(self, form, pattern):
        own = self.variables(form)
        if "[" not in pattern and self.sometimes(0.5):
            own[
                self.chance.choice(["ansible_host", "ansible_ssh_host"])
            ] = f'"198.51.100.{list(self.hosts).index(pattern) + 1}"'
        return own

    def group(self, form, name, members, depth=0):
        body = {
            "hosts": self.shuffled({pattern: self.host(form, pattern) for pattern in members}),
            "vars": self.variables(form),
        }
        if self.sometimes(0.25):
            body["vars"]["ansible_group_priority"] = self.chance.choice(["0", "5", "10"])
        below = self.groups[self.groups.index(name) + 1 :] if name in self.groups else self.groups
        if name in [*self.groups, "all"] and depth < 3:
            body["children"] = {
                child: self.any_group(form, child, depth + 1)
                for child in [*below, "service-master", "service-worker"]
                if self.sometimes(0.3)
            }
        return self.shuffled({key: value for key, value in body.items() if value or self.sometimes(0.3)})

    def any_group(self, form, name, depth=0, share=0.3):
        fits = [pattern for pattern, group in self.hosts.items() if group == name or not name.startswith("service-")]
        return self.group(form, name, [pattern for pattern in fits if self.sometimes(share)], depth)

    def write_inventory(self, folder, number):
        form = self.chance.choice(["yaml", "yaml", "yaml", "json"] + ["ini"] * 3 * self.fancy)
        tree = {name: self.any_group(form, name) for name in [*self.groups, "all", "ungrouped"] if self.sometimes(0.6)}
        tree.update(
            {
                name: self.any_group(form, name, share=1 if number == 0 else 0.3)
                for name in ("service-master", "service-worker")
            }
        )
        if number == 0:
            tree.setdefault("all", {}).setdefault("hosts", {}).update(
                {pattern: {} for pattern, group in self.hosts.items() if not group}
            )
        if form == "ini":  # Brackets at the beginning of a line would be a section.
            text = as_ini(self.shuffled(tree)).replace("\n[1:2]w", "\nw1")
        else:
            text = (
                as_json(self.shuffled(tree))
                if form == "json"
                else "---\n" * self.sometimes(0.5) + as_yaml(self.shuffled(tree), 0)
            )
        ending = {"yaml": [".yml", ".yaml"] + [""] * self.fancy, "json": [".json"], "ini": [".ini", ""]}[form]
        subfolder = "more" if number and self.fancy and self.sometimes(0.3) else ""
        return self.write(folder / subfolder / f"{self.chance.choice('aBc')}{number}{self.chance.choice(ending)}", text)

    def write_variables(self, folder, owners):
        forms = [
            "",
            ".yml",
            ".yml",
            ".yml",
            ".yaml",
            ".json",
            "/10.yml",
            "/9.yml",
            "/vars",
            "/deep/er.yml",
            "/old.yml.bak",
            ".yml.bak",
        ]
        for owner in owners if self.sometimes(0.7) else []:
            endings = self.chance.sample(forms, self.chance.choice([0, 0, 1, 1, 1, 2, 3]))
            for ending in endings:
                if ending or not any(other.startswith("/") for other in endings):
                    text = (
                        as_json(self.variables("json"))
                        if ending == ".json"
                        else "---\n" + as_yaml(self.variables("yaml"), 0)
                    )
                    self.write(folder / (owner + ending), text)
