namespace: wiki
permissions:
  - {key: wiki.page.read, description: Read a document, object_types: [page]}
  - {key: wiki.page.create, description: Create a document, object_types: [folder]}
  - {key: wiki.page.manage, description: Rename or delete a document, object_types: [page]}
object_types:
  - {name: page, read: wiki.page.read, create: wiki.page.create, manage: wiki.page.manage}
