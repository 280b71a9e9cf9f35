"""Samba's own reading of descriptors.

Each input line has an SDDL text, a binary descriptor in hexadecimal, and the SIDs of a user. Each output line has the
binary form that Samba makes of the text, and the rights that it grants with the binary descriptor.
"""

import sys

from samba import NTSTATUSError
from samba.dcerpc import security
from samba.ndr import ndr_pack, ndr_unpack
from samba.security import access_check


def granted(binary: bytes, sids: list[str]) -> int:
    """Returns the maximum of rights."""
    token = security.token()
    token.sids = [security.dom_sid(sid) for sid in sids]
    token.num_sids = len(sids)
    try:
        return access_check(ndr_unpack(security.descriptor, binary), token, security.SEC_FLAG_MAXIMUM_ALLOWED)
    except NTSTATUSError:
        return 0


def main() -> None:
    """Answers every line of the input."""
    domain = security.dom_sid("S-1-5-21-1-2-3")
    for line in sys.stdin.readlines():
        text, binary, *sids = line.split()
        print(ndr_pack(security.descriptor.from_sddl(text, domain)).hex(), granted(bytes.fromhex(binary), sids))


main()
