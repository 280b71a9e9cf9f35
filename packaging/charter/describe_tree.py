"""Writes the bill of materials and the licence notices of the programs in a tree to its share/doc/NAME.

Usage: describe_tree.py NAME TREE
"""

import sys
from pathlib import Path

from bill_of_materials import FILE_NAME, bill_of_materials
from licence_notices import NOTICES_NAME, licence_notices


def main(name: str, tree: Path) -> None:
    programs = {path.name for path in [*tree.glob("bin/*"), *tree.glob("libexec/*/*")]}
    folder = tree / "share/doc" / name
    (folder / FILE_NAME).write_text(bill_of_materials(name, programs))
    (folder / NOTICES_NAME).write_text(licence_notices(programs), "utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], Path(sys.argv[2]))
