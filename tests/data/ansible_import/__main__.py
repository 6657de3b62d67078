"""Compares `suil init --from-ansible` with Ansible itself. It measures no time, and connects to no host.

    python3 tests/data/ansible_import SUIL PLAYBOOKS:INVENTORY…    the inventory is relative to the folder of the playbooks

Needs Python 3.11 or later with ansible-core 2.19. No playbook, plugin, program or ansible.cfg of the folders is used,
and vaults stay closed. Exits with 1 if a value differs, or is missing without being listed.
"""

import argparse
import os
import tempfile
from pathlib import Path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("suil", type=Path)
    parser.add_argument("sources", nargs="+")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        # Ansible reads its settings when it is imported.
        settings = Path(temporary, "ansible.cfg")
        settings.write_text("[defaults]\ndeprecation_warnings = false\n[inventory]\nenable_plugins = yaml, ini\n")
        os.environ.update(ANSIBLE_CONFIG=str(settings), ANSIBLE_HOME=temporary, HOME=temporary)
        import compare_values

        sources = [source.split(":") for source in args.sources]
        paths = [(Path(playbooks).resolve(), Path(playbooks, inventory).resolve()) for playbooks, inventory in sources]
        raise SystemExit(compare_values.compare(args.suil.resolve(), paths, Path(temporary)))


main()
