"""Compares suil's dialect `ansible` with Ansible itself. It measures no time, and connects to no host.

    python3 tests/data/ansible_templates compare SUIL FOLDER…   the templates of the roles in these folders
    python3 tests/data/ansible_templates record                 writes Ansible's results to tests/templates/ansible.json

Needs Python 3.11 or later with ansible-core 2.19. `record` also needs passlib, jmespath and the collection
community.general. Only templates are rendered: no playbook, plugin or ansible.cfg of the folders is used.
"""

import argparse
import os
import tempfile
from pathlib import Path


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("record")
    compare = commands.add_parser("compare")
    compare.add_argument("suil", type=Path)
    compare.add_argument("folders", type=Path, nargs="+")
    compare.add_argument("--keep", type=Path, help="make suil's workspace in this new folder, and keep it")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        # Ansible reads its settings when it is imported.
        settings = Path(temporary, "ansible.cfg")
        settings.write_text("[defaults]\ndeprecation_warnings = false\n")
        os.environ.update(ANSIBLE_CONFIG=str(settings), ANSIBLE_HOME=temporary)
        import compare_roles
        import record_cases

        if args.command == "record":
            record_cases.record(Path(temporary, "role"))
        else:
            folders = [folder.resolve() for folder in args.folders]
            raise SystemExit(compare_roles.compare(args.suil.resolve(), folders, args.keep or Path(temporary, "work")))


main()
