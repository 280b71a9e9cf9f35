from typing import Literal

Permission = Literal["docs.doc.create", "docs.doc.edit", "docs.doc.manage", "docs.doc.read"]
