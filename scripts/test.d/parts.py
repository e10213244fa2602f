"""The named parts of the full tier. A part with nodes runs its files in one pytest process, in the order of its row."""

import fnmatch
import functools
import pathlib
import re
from collections.abc import Iterable
from typing import NamedTuple

TESTS = pathlib.Path(__file__).resolve().parents[2] / "tests"
PRODUCT = ("clusterctl/", "playbooks/", "roles/", "packaging/")


class Part(NamedTuple):
    name: str
    suite: str  # scripts/test --full SUITE runs all its parts.
    kind: str  # It runs as the function suite_<kind> of scripts/test.d/suite.
    minutes: int  # This is an estimate for two cores. It counts until last-green.txt has a measurement.
    about: str
    # Paths are below tests/. A folder stands for those of its test files that no part names, so a new file is always in
    # a part.
    paths: str = ""
    # Parts can share a long file. Each takes the tests that match this (pytest -k), and the one without takes the rest.
    keyword: str = ""
    # A change below these paths makes the part due, as does one to its test files or their helpers. Each is the
    # beginning of a path and may hold a *. "*word" stands for every file of the product with that word in its path.
    covers: str = ""
    release: str = ""  # This is the Debian release of its labs (CLUSTERCTL_TEST_RELEASE).
    alone: bool = False  # No other part runs beside it.
    # The runner installs these programs from conda-forge (tools.py). Debian's packages belong in scripts/setup.
    needs: str = ""
    formerly: str = ""  # --part also accepts these names, of parts that were merged into this one.
    # It tests a tool of the developers. Only a change to its own files or to `covers` affects it, and CI leaves its
    # tests out until there is one.
    rests_until_changed: bool = False


UNIT = "clusterctl/ tests/unit/*/ CMake cmake/ scripts/fetch-httplib"
API = (
    "clusterctl/ playbooks/catalog.yml playbooks/hints.yml docs/ examples/rest/ examples/prometheus/ tests/api/"
    " tests/doubles/ tests/crash/"
)
GROUP = "clusterctl/lead clusterctl/store/ clusterctl/daemon/ tests/crash/"
CLUSTER = "playbooks/ roles/base/ roles/docker/ roles/etcd/ roles/swarm/ roles/ucarp/"
STACK = "roles/distribution/ roles/registry roles/haproxy *upgrade *patch *out_of_service"
VENDORS = "roles/ucp/ roles/dtr/ tests/doubles/ddc/ tests/doubles/ucp tests/doubles/dtr"
DATACENTER = VENDORS + " roles/volplugin/ examples/datacenter/"
PACKAGE = "packaging/ scripts/package clusterctl/daemon/installation"
ENGINES = (
    "roles/swarm/ playbooks/plugins/module_utils/clusterctl_engine tests/unit-ansible/guard_runs"
    " tests/roles/debian_engines"
)
VOLUMES = "*backup *restore *instant_copy playbooks/plugins/lib/clusterctl_volumes/"
VOLUME_TESTS = (
    "engines/test_volume_backups.py engines/test_backup_changes.py engines/test_backup_pause.py"
    " engines/test_volume_tidying.py engines/test_restores.py engines/test_sound_copies.py engines/test_buckets.py"
)
TOUR = "clusterctl/ playbooks/ roles/ packaging/ tests/lab/product.py"

PARTS = [
    Part(
        "lint",
        "lint",
        "lint",
        8,
        "all linters on every file",
        "unit/",
        covers=(
            "clusterctl/ roles/ playbooks/ scripts/ tests/ examples/ inventory/ packaging/ .ci/ .clang-tidy CMake"
            " cmake/"
        ),
    ),
    Part(
        "runner",
        "lint",
        "roles",
        3,
        "this runner and .ci/run, in a small tree",
        "unit/runner_test.py unit/runner_full_test.py unit/runner_engine_test.py",
        covers=(
            "scripts/test .ci/ tests/pytest.ini tests/unit/runner_tree.py tests/unit/sanitizer_reports.cpp"
            " cmake/clusterctl_sanitizer.cmake"
        ),
        rests_until_changed=True,
    ),
    Part("unit", "unit", "unit", 8, "unit tests with a random seed", covers=UNIT),
    Part("api", "api", "api", 15, "API and CLI; long crash and model tests", "api/", covers=API),
    Part(
        "api-group",
        "api",
        "api",
        3,
        "the life of a group of controllers",
        "api/test_controllers.py api/test_find_leader.py",
        covers=GROUP,
    ),
    Part(
        "api-storm",
        "api",
        "api",
        8,
        "three controllers go through 20 faults",
        "api/test_group_storm.py",
        "kind_of_fault",
        covers=GROUP,
    ),
    Part(
        "api-failover",
        "api",
        "api",
        3,
        "three failovers; deadline and gates, each alone",
        "api/test_group_storm.py",
        covers=GROUP,
    ),
    Part(
        "api-pairs",
        "api",
        "api",
        5,
        "each kind of job in the pause of each rolling one",
        "api/test_job_pairs.py",
        covers="clusterctl/job/ clusterctl/plan/ clusterctl/controller/jobs/",
    ),
    # Each of its daemons and shims has a session of its own, and Linux may give each session as much processor time as
    # a whole lab.
    Part(
        "api-asan",
        "api",
        "api_asan",
        22,
        "API and CLI with the address sanitizer",
        "api/ api/test_controllers.py api/test_find_leader.py",
        alone=True,
        covers=API,
    ),
    Part(
        "web",
        "web",
        "web",
        7,
        "the page; accessibility of every view; proxies",
        "web/",
        covers="web/ clusterctl/api/ docs/controllers.md",
    ),
    Part("asan", "asan", "asan", 14, "all unit tests with the address sanitizer", covers=UNIT),
    Part(
        "fuzz-network",
        "fuzz",
        "fuzz",
        10,
        "a minute each: http, json, keys and sse",
        "fuzz/",
        "http or json or keys or sse",
        covers="clusterctl/http/ clusterctl/base/ clusterctl/access/ clusterctl/fleet/ *age_keys *sse_reader",
    ),
    Part(
        "fuzz-lists",
        "fuzz",
        "fuzz",
        3,
        "the same: inventory, machines, words and yaml",
        "fuzz/",
        "inventory or machines or words or yaml",
        covers="clusterctl/inventory/ clusterctl/base/ clusterctl/discover/ *selector *subnet",
    ),
    Part(
        "fuzz-other",
        "fuzz",
        "fuzz",
        2,
        "the same: archive and events",
        "fuzz/",
        covers="clusterctl/backup/ clusterctl/ansible/ clusterctl/look/ *redactor",
    ),
    Part("tsan", "tsan", "tsan", 20, "all unit tests with the thread sanitizer", covers=UNIT),
    Part("tour-12", "tour", "tour", 25, "the tour on Debian 12", "tour/", covers=TOUR, release="bookworm"),
    Part(
        "tour-13",
        "tour",
        "tour",
        25,
        "the tour on Debian 13, with its long steps",
        "tour/",
        covers=TOUR,
        release="trixie",
    ),
    Part(
        "roles",
        "roles",
        "roles",
        5,
        "roles and plugins without nodes",
        "unit-ansible/ roles/test_static.py",
        covers="roles/ playbooks/ ansible.cfg tests/doubles/bmc/",
    ),
    Part(
        "roles-cluster",
        "roles",
        "role_nodes",
        24,
        "commission, compare and repair",
        "roles/test_lab.py roles/test_lab_compare.py roles/test_lab_health.py",
        covers=CLUSTER,
    ),
    Part("roles-etcd", "roles", "role_nodes", 12, "etcd", "roles/test_lab_etcd.py", covers="roles/etcd/"),
    Part(
        "roles-looks",
        "roles",
        "role_nodes",
        5,
        "quick and full looks at nodes",
        "roles/test_lab_looks.py",
        covers="*look *verify",
    ),
    Part(
        "roles-vip",
        "roles",
        "role_nodes",
        22,
        "the virtual address by ucarp and keepalived",
        (
            "roles/test_lab_ucarp.py roles/test_lab_ucarp_moves.py roles/test_lab_ucarp_providers.py"
            " roles/test_lab_ucarp_services.py"
        ),
        covers="roles/ucarp/",
    ),
    Part(
        "roles-vip-traffic",
        "roles",
        "role_nodes",
        8,
        "connections and ports while the virtual address moves",
        "roles/test_lab_ucarp_traffic.py",
        covers="roles/ucarp/",
    ),
    Part("roles-ucp", "roles", "role_nodes", 22, "UCP", "roles/test_lab_ucp.py", covers=VENDORS),
    Part("roles-dtr", "roles", "role_nodes", 22, "DTR", "roles/test_lab_dtr.py", covers=VENDORS),
    Part(
        "roles-vendors",
        "roles",
        "role_nodes",
        15,
        "MKE and MSR: slow, from a mirror, backed up",
        "roles/test_lab_vendors.py",
        covers=VENDORS,
    ),
    Part(
        "roles-volplugin",
        "roles",
        "role_nodes",
        20,
        "volplugin",
        "roles/test_lab_volplugin.py roles/test_lab_volplugin_life.py",
        covers="roles/volplugin/ tests/doubles/volplugin",
    ),
    Part(
        "roles-engines",
        "roles",
        "roles",
        5,
        "the swarm's files with Docker 20.10, 26 and 28",
        "roles/test_lab_swarm_files.py",
        covers=(
            "roles/swarm/ roles/etcd/module_utils/etcd_wal roles/etcd/module_utils/etcd_data"
            " playbooks/plugins/module_utils/"
        ),
    ),
    Part(
        "roles-13",
        "roles",
        "role_nodes",
        2,
        "Debian 13: an existing registry",
        "roles/test_lab_registry.py",
        covers="roles/registry/",
        release="trixie",
    ),
    Part(
        "roles-other",
        "roles",
        "role_nodes",
        22,
        "engine, registry and the rest",
        "roles/",
        covers="roles/base/ roles/docker/ roles/registry roles/distribution/",
    ),
    Part(
        "volumes-12",
        "storm",
        "storm",
        10,
        "backups of real databases; their failures",
        VOLUME_TESTS,
        covers=VOLUMES,
        release="bookworm",
    ),
    Part(
        "volumes-13",
        "storm",
        "storm",
        10,
        "the same on Debian 13's engine",
        VOLUME_TESTS,
        covers=VOLUMES,
        release="trixie",
    ),
    Part(
        "storm-12",
        "storm",
        "storm",
        80,
        "200 storms on Debian 12's engine",
        "engines/",
        covers=ENGINES,
        release="bookworm",
    ),
    Part(
        "storm-13", "storm", "storm", 80, "the same on Debian 13's engine", "engines/", covers=ENGINES, release="trixie"
    ),
    Part(
        "lab-product",
        "lab",
        "lab",
        17,
        "the life of one cluster",
        "lab/test_product.py",
        covers=CLUSTER + " clusterctl/run/ clusterctl/ansible/ clusterctl/job/ scripts/lab",
    ),
    Part(
        "lab-itself",
        "lab",
        "role_nodes",
        5,
        "the lab's commands and nodes",
        "lab/test_lab.py",
        covers="scripts/lab",
        rests_until_changed=True,
    ),
    Part(
        "lab-unbundled",
        "lab",
        "lab",
        6,
        "a commission and an update without bundles",
        "lab/test_unbundled.py",
        covers=CLUSTER,
    ),
    Part(
        "lab-founding",
        "lab",
        "lab",
        8,
        "interrupted and failed foundings",
        "lab/test_founding.py",
        covers="roles/etcd/ roles/swarm/ *commission playbooks/site.yml",
    ),
    Part(
        "lab-rolling",
        "lab",
        "lab",
        20,
        "updates, upgrades and changes of role",
        "lab/test_rolling.py lab/test_service_upgrade.py lab/test_roles_change.py",
        covers="*update *upgrade *rolling *reassign *availability *rollback",
    ),
    Part(
        "lab-trouble",
        "lab",
        "lab",
        12,
        "faults and mistakes",
        "lab/test_trouble.py lab/test_mistakes.py",
        covers="*replace *quorum clusterctl/job/",
    ),
    Part(
        "lab-losses",
        "lab",
        "lab",
        8,
        "drains, deleted volumes and autolock",
        "lab/test_shared_cluster.py lab/test_drain_progress.py lab/test_losses.py lab/test_autolock.py",
        covers="*losses *unlock *cleanup roles/swarm/",
    ),
    Part(
        "lab-drains",
        "lab",
        "lab",
        15,
        "tasks move a few at a time, also after a crash",
        "lab/test_gentle_drain.py",
        covers="roles/swarm/ *moved_tasks *rebalance *out_of_service",
    ),
    Part(
        "lab-early-return",
        "lab",
        "lab",
        8,
        "a waiting service returns first, and only to a sound node",
        "lab/test_early_return.py",
        covers="roles/swarm/ *reboot *startup *verify *early_activation *activate_early",
    ),
    Part(
        "lab-usual-stacks",
        "lab",
        "lab",
        14,
        "33 services keep their data through mishaps",
        "lab/test_usual_stacks.py",
        covers="roles/swarm/ *keep_data *out_of_service *shutdown *outlook",
    ),
    Part(
        "lab-power-cuts",
        "lab",
        "lab",
        45,
        "the same when each node loses power, and patches that move data while one does",
        "lab/test_power_cuts.py lab/test_patch_moves.py",
        alone=True,
        covers="roles/swarm/ *guard",
    ),
    Part(
        "lab-unattended",
        "lab",
        "lab",
        45,
        "the same under requests: reboot, upgrade, patch",
        "lab/test_unattended.py",
        alone=True,
        release="trixie",
        covers="roles/swarm/ roles/ucarp/ *out_of_service *services_gate",
    ),
    Part(
        "lab-patch-windows",
        "lab",
        "lab",
        28,
        "the same in four windows of the patch policy",
        "lab/test_patch_windows.py",
        alone=True,
        covers="clusterctl/controller/patch/ *time_gate",
    ),
    Part(
        "lab-host-services",
        "lab",
        "lab",
        28,
        "patches beside a failed release, nginx, PostgreSQL and compose",
        "lab/test_failed_release.py lab/test_host_services.py",
        covers="roles/base/ *patch *services_gate *releases *docker_edits",
    ),
    Part(
        "lab-nfs",
        "lab",
        "lab",
        10,
        "own kernels: a start-first PostgreSQL on NFS",
        "lab/test_shared_data.py",
        alone=True,
        covers="roles/swarm/",
    ),
    Part(
        "lab-restic",
        "lab",
        "lab",
        19,
        "volumes come back after a machine, then all, are lost",
        "lab/test_volume_backup.py lab/test_backup_tidying.py lab/test_volume_restores.py",
        covers=VOLUMES,
        needs="weed",
    ),
    Part(
        "lab-move",
        "lab",
        "lab",
        15,
        "data moves along, also through failures",
        "lab/test_move_data.py",
        covers="roles/swarm/ *move_data *kept_volumes *cleanup",
    ),
    Part(
        "lab-restore",
        "lab",
        "lab",
        20,
        "all managers are lost, and a backup is restored",
        "lab/test_restore.py lab/test_restore_lived.py",
        covers="*backup *restore roles/swarm/ roles/etcd/",
    ),
    Part(
        "lab-chain",
        "lab",
        "lab",
        8,
        "a seeded life of a cluster, a loss, the recovery",
        "lab/test_restore_chain.py",
        covers="*backup *restore *recover *adopt *labels *node_records roles/swarm/ roles/etcd/",
    ),
    Part(
        "lab-from-s3",
        "lab",
        "lab",
        6,
        "controller and managers come back from S3",
        "lab/test_restore_from_s3.py",
        covers="*backup *restore",
        needs="weed",
    ),
    Part(
        "lab-years",
        "lab",
        "lab",
        14,
        "etcd, engine and registry are pruned; a shutdown and a start",
        "lab/test_years.py",
        covers="*prune *shutdown *halt *_tasks.yml roles/distribution/",
        needs="weed",
    ),
    Part(
        "lab-terms",
        "lab",
        "lab",
        5,
        "a restored controller beside the live one",
        "lab/test_terms.py",
        covers="clusterctl/lead/ clusterctl/backup/ playbooks/plugins/",
    ),
    Part(
        "lab-rotate", "lab", "lab", 6, "rotations of keys while a manager is off", "lab/test_rotate.py", covers="*rotat"
    ),
    Part(
        "lab-identity",
        "lab",
        "lab",
        18,
        "identity, joining, host names and SSH",
        "lab/test_identity.py lab/test_identity_table.py lab/test_join.py lab/test_host_names.py lab/test_ssh.py",
        covers="*identity *join *host_names *ssh",
    ),
    Part(
        "lab-discover",
        "lab",
        "lab",
        6,
        "from bare machines to a cluster by discover",
        "lab/test_discover.py",
        covers="*discover clusterctl/discover/ packaging/first-contact",
    ),
    Part(
        "lab-installers",
        "lab",
        "lab",
        4,
        "joins at the first boot: cloud-init and a unit",
        "lab/test_installers.py",
        covers="*join",
    ),
    Part(
        "lab-lived",
        "lab",
        "lab",
        10,
        "used machines lose nothing at any step",
        "lab/test_lived.py",
        covers="roles/base/ roles/docker/ *cleanup",
    ),
    Part(
        "lab-in-use",
        "lab",
        "lab",
        16,
        "foreign and kept clusters; the previous release",
        "lab/test_in_use.py lab/test_kept.py lab/test_kept_engine.py lab/test_upgraded.py",
        covers=CLUSTER,
    ),
    Part(
        "lab-adopt",
        "lab",
        "lab",
        14,
        "a swarm that was made by hand is adopted",
        "lab/test_adopt.py lab/test_adopted_return.py",
        covers="*adopt *survey",
    ),
    Part(
        "lab-node-release",
        "lab",
        "lab",
        8,
        "nodes are released and adopted again",
        "lab/test_node_release.py",
        covers="*release *base_access",
    ),
    Part(
        "lab-site-steps",
        "lab",
        "lab",
        4,
        "the examples of a site's steps",
        "lab/test_site_examples.py",
        covers="*site_steps examples/site-steps/",
    ),
    Part(
        "lab-hosts",
        "lab",
        "lab",
        12,
        "hardened hosts, dnf and etcd's archive",
        "lab/test_hardened.py lab/test_hardened_logins.py lab/test_dnf.py lab/test_etcd_archive.py",
        covers="roles/base/ roles/etcd/ *RedHat playbooks/shell_plugins/",
    ),
    Part(
        "lab-rate-limit",
        "lab",
        "lab",
        5,
        "work stays within `ufw limit ssh`",
        "lab/test_rate_limit.py",
        covers="clusterctl/run/ clusterctl/look/ clusterctl/monitor/",
    ),
    Part(
        "lab-containerd",
        "lab",
        "lab",
        8,
        "needrestart, containerd 2 and its image store",
        "lab/test_engine_packages.py",
        covers="roles/base/ roles/docker/ *garbage",
    ),
    Part(
        "lab-firewalls",
        "lab",
        "lab",
        12,
        "clusters behind firewalld and ufw",
        "lab/test_firewalls.py",
        covers="*firewall *ports",
    ),
    Part("lab-releases", "lab", "lab", 24, "nodes with Debian 12, 13 and both", "lab/test_releases.py", covers=CLUSTER),
    Part(
        "lab-datacenter",
        "lab",
        "lab",
        60,
        "examples/datacenter on seven nodes",
        "lab/test_datacenter.py",
        covers=DATACENTER,
        formerly="lab-dc-restarts lab-dc-upgrades lab-dc-rounds",
    ),
    Part(
        "lab-datacenter-restore",
        "lab",
        "lab",
        20,
        "UCP, DTR and volplugin come back",
        "lab/test_datacenter_restore.py",
        covers=DATACENTER + " *restore *recover *reinstall *repair",
    ),
    Part(
        "lab-package-12",
        "lab",
        "lab",
        29,
        "the package and the unit tests on Debian 12",
        "lab/test_package.py",
        covers=PACKAGE + " scripts/setup scripts/fetch- CMake cmake/",
        formerly="lab-fresh",
    ),
    Part(
        "lab-package-13", "lab", "lab", 20, "the package on Debian 13", "lab/test_package.py", "trixie", covers=PACKAGE
    ),
    Part(
        "lab-controllers",
        "lab",
        "lab",
        22,
        "three packaged controllers lose a leader, reboot",
        "lab/test_controllers.py lab/test_controllers_reboot.py",
        covers=GROUP + " packaging/ *own_reboot *controllers_turn *out_of_service",
    ),
    Part(
        "lab-released",
        "lab",
        "lab",
        20,
        "the last release's cluster and controllers are upgraded",
        "lab/test_released_group.py",
        covers=GROUP + " " + CLUSTER + " packaging/ clusterctl/job/",
    ),
    Part(
        "lab-released-data",
        "lab",
        "lab",
        18,
        "the last release's data, backups and unfinished work",
        "lab/test_released_data.py lab/test_released_backups.py",
        covers="roles/swarm/ clusterctl/job/ clusterctl/store/ playbooks/plugins/lib/clusterctl_volumes/",
    ),
    Part(
        "lab-contract",
        "lab",
        "lab",
        22,
        "the stand-ins for UCP, DTR and volplugin",
        "contract/",
        covers="tests/doubles/ddc/ tests/doubles/ucp tests/doubles/dtr tests/doubles/volplugin",
    ),
    Part(
        "lab-health",
        "lab",
        "lab",
        26,
        "the daemon finds faults, and no false ones",
        "lab/test_health.py",
        covers="clusterctl/health/ clusterctl/monitor/ *look",
    ),
    Part(
        "lab-data-health",
        "lab",
        "lab",
        7,
        "dangers to data, and their commands",
        "lab/test_data_health.py",
        covers="clusterctl/health/ *look roles/swarm/",
    ),
    Part("lab-page", "lab", "lab", 6, "a reboot and a restore in the browser", "lab/test_page.py", covers="web/js/"),
    Part(
        "lab-adopted-data",
        "lab",
        "lab",
        14,
        "pins on an adopted swarm: deploys, patches, a power cut, restores",
        "lab/test_adopted_data.py lab/test_recovered_data.py",
        covers="roles/swarm/",
    ),
    Part(
        "lab-remedies",
        "lab",
        "lab",
        30,
        "each usual fault, and its printed remedy",
        "lab/test_remedies.py",
        covers="clusterctl/health/ *remed *failures roles/docker/ roles/etcd/ roles/swarm/",
    ),
    Part(
        "lab-requests",
        "lab",
        "lab",
        20,
        "cut overlay, hanging registry, slow services",
        "lab/test_requests.py",
        needs="weed",
        covers="clusterctl/health/ *look *overlay *overrid roles/distribution/ roles/registry_vip/ roles/haproxy/",
    ),
    Part(
        "lab-repairs",
        "lab",
        "lab",
        15,
        "maintenance; members stop, leave or move",
        "lab/test_maintenance.py lab/test_repairs.py",
        covers="*maintenance *reboot *quorum *repair roles/etcd/ roles/swarm/",
    ),
    Part(
        "lab-authority",
        "lab",
        "lab",
        14,
        "a new authority for etcd, also after an adoption",
        "lab/test_authority.py",
        covers="*etcd_ca *authority roles/etcd/",
    ),
    Part(
        "lab-recover",
        "lab",
        "lab",
        11,
        "three recoveries from one of three managers",
        "lab/test_recover.py",
        covers="*recover *unlock roles/etcd/ roles/swarm/",
        formerly="lab-recover-cut",
    ),
    Part(
        "lab-power",
        "lab",
        "lab",
        12,
        "ipmi_sim cycles and cuts frozen nodes",
        "lab/test_power.py",
        covers="*power *bmc",
    ),
    Part(
        "lab-returning",
        "lab",
        "lab",
        7,
        "managers return after a recovery, or elsewhere",
        "lab/test_returning_managers.py lab/test_moved_manager.py",
        covers="roles/etcd/ *recover roles/ucarp/ roles/swarm/",
    ),
    Part(
        "lab-stack",
        "lab",
        "lab",
        26,
        "registry, haproxy, upgrades, patches; under load",
        "lab/test_open_stack.py",
        covers=STACK,
        needs="weed",
    ),
    Part(
        "lab-sites",
        "lab",
        "lab",
        14,
        "no Internet; slices; the stack on used machines",
        "lab/test_offline.py lab/test_slices.py lab/test_open_stack_lived.py",
        covers=STACK + " roles/slices/",
    ),
    Part(
        "lab-kernels",
        "lab",
        "lab",
        20,
        "own kernels: mesh, cgroup v2, NFS, power cuts",
        "lab/test_kernels.py",
        alone=True,
        covers=(
            "scripts/lab.d/ roles/distribution/ roles/docker/ roles/slices/ roles/volplugin/ *disks *apparmor *ipvs"
            " playbooks/tasks/sync.yml"
        ),
    ),
    Part(
        "lab-vendor-slices",
        "lab",
        "lab",
        20,
        "own kernels: UCP, DTR and volplugin beside a greedy container",
        "lab/test_vendor_slices.py",
        alone=True,
        covers="roles/slices/ roles/docker/vars/",
    ),
    Part(
        "lab-mesh",
        "lab",
        "lab",
        35,
        "own kernels: rolling work under request load",
        "lab/test_mesh_maintenance.py",
        alone=True,
        covers="roles/swarm/ roles/ucarp/ *out_of_service",
    ),
    Part(
        "lab-qemu",
        "lab",
        "lab",
        12,
        "QEMU: a real DMI table and kernel update",
        "lab/test_qemu.py",
        covers=(
            "scripts/lab.d/ roles/base/ playbooks/patch.yml playbooks/reboot.yml"
            " playbooks/plugins/modules/clusterctl_node.py"
        ),
    ),
    Part(
        "lab-debian-13",
        "lab",
        "lab",
        10,
        "a living cluster goes from Debian 12 to 13",
        "lab/test_release_upgrade.py",
        covers="*Debian *patch *upgrade",
    ),
    Part(
        "lab-13-services",
        "lab",
        "lab",
        8,
        "Debian 13: all open services in one cluster",
        "lab/test_open_stack_complete.py",
        covers=STACK + " roles/etcd/ roles/ucarp/ roles/slices/ roles/volplugin/",
        needs="weed",
    ),
    Part(
        "lab-13-recover",
        "lab",
        "lab",
        6,
        "Debian 13: rotation, recovery and restore",
        "lab/test_adopt_and_recover.py",
        covers="*adopt *rotat *authority *backup *recover *restore roles/swarm/ roles/etcd/",
    ),
    Part(
        "lab-13-adopt",
        "lab",
        "lab",
        3,
        "Debian 13: a swarm made by hand is adopted",
        "lab/test_adopt.py",
        "points_to or are_adopted or adopted_later or only_compares or forced_converge",
        covers="*adopt *survey",
        release="trixie",
    ),
    Part(
        "lab-tutorial",
        "lab",
        "lab",
        14,
        "the tutorial, typed as it stands",
        "lab/test_tutorial.py",
        covers=CLUSTER + " docs/tutorial.md docs/applications.md packaging/docker-context roles/docker_users/",
    ),
    Part("lab-other", "lab", "lab", 20, "keepalived, Vagrant and the rest", "lab/", covers=CLUSTER),
]

# scripts/test --release runs these parts in this order. The installations that users begin with come first. Then the
# longest do, so that no processor idles at the end.
RELEASE_SET = """
lab-datacenter lab-tutorial lab-package-12 storm-12 storm-13
lab-datacenter-restore lab-package-13 tour-12 lab-drains lab-controllers lab-move lab-usual-stacks lab-restore tsan
lab-adopt lab-requests lab-chain lint lab-13-recover roles-engines lab-lived api-storm lab-data-health lab-released
lab-released-data lab-unbundled lab-from-s3 lab-nfs
""".split()


def is_test_file(path: pathlib.Path) -> bool:
    return any(fnmatch.fnmatch(path.name, pattern) for pattern in ("test_*.py", "*_test.py"))


def find_files(paths: str, named_elsewhere: set[str]) -> list[str]:
    files = []
    for path in paths.split():
        if path.endswith("/"):
            found = {str(file.relative_to(TESTS)) for file in (TESTS / path).rglob("*.py") if is_test_file(file)}
            files += sorted(found - named_elsewhere)
        else:
            files.append(path)
    return ["tests/" + file for file in files]


def files_of(part: Part) -> list[str]:
    # A part that repeats a file on Debian 13 does not take it out of its folder's part.
    owners = [other for other in PARTS if other.release in ("", "bookworm", part.release) or other.alone]
    return find_files(part.paths, {path for other in owners for path in other.paths.split()})


def arguments_of(part: Part) -> list[str]:
    taken = " or ".join(
        other.keyword for other in PARTS if (other.paths, other.release) == (part.paths, part.release) and other.keyword
    )
    return files_of(part) + (["-k", part.keyword or f"not ({taken})"] if taken else [])


def covers(pattern: str, path: str) -> bool:
    return fnmatch.fnmatchcase(path, pattern + "*") and (not pattern.startswith("*") or path.startswith(PRODUCT))


@functools.cache
def modules_named_in(file: pathlib.Path) -> set[str]:
    """Returns the names of the modules that the file imports, and of the scripts that it mentions."""
    return {
        "".join(found)
        for found in re.findall(
            r"(?m)^\s*(?:from|import) (\w+)|\b(?!test_)(\w+)\.py\b", file.read_text(errors="replace")
        )
    }


def modules_used_by(files: Iterable[str], folders: Iterable[str]) -> set[str]:
    """Returns the names of the test files' modules, and of all that they use directly or through the helpers in these
    folders.
    """
    helpers = [file for folder in folders for file in (TESTS.parent / folder).glob("*.py")]
    used = {"conftest"} | {pathlib.Path(file).stem for file in files}
    while more := {name for file in helpers if file.stem in used for name in modules_named_in(file)} - used:
        used |= more
    return used


def covered_by(part: Part, paths: Iterable[str]) -> list[str]:
    """Returns those of the paths whose change affects the part.

    In the folders of its tests, those are all files but the unused modules.
    """
    files = set(files_of(part))
    folders = tuple({file.rpartition("/")[0] + "/" for file in files} | {"tests/common/"})
    if not files or part.rests_until_changed:
        folders = ()
    used = modules_used_by(files, folders)

    def is_unused_module(path: pathlib.Path) -> bool:
        return path.suffix == ".py" and f"{path.parent}/" in folders and path.stem not in used

    return sorted(
        path
        for path in paths
        if path in files
        or any(covers(pattern, path) for pattern in part.covers.split())
        or (path.startswith(folders) and not is_unused_module(pathlib.Path(path)))
    )
