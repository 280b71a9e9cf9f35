"""The files of an image: Charter's programs, and the little that they need of the Debian system that built them."""

import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

from bill_of_materials import Component
from checkout import output_of

USER_ID = 65532
PUBLIC_AUTHORITIES = Path("/usr/share/ca-certificates/mozilla")
# Before glibc 2.34, these resolve names, and no program links them.
RESOLVERS = ["libnss_dns.so.2", "libnss_files.so.2", "libresolv.so.2"]
# Trivy knows Debian and Ubuntu by the last two files, and not by the first.
RELEASE_FILES = [Path("/etc/os-release"), Path("/etc/debian_version"), Path("/etc/lsb-release")]


def package_of(file: Path) -> str:
    real = str(file.resolve())
    # dpkg may know a file by its path from before /lib and /bin became links into /usr.
    for path in [real, real.removeprefix("/usr")]:
        search = subprocess.run(["dpkg-query", "--search", path], capture_output=True, text=True)
        if owner := re.search(r"^(\S+): /", search.stdout, re.MULTILINE):
            return owner[1]
    sys.exit(f"{file} belongs to no package, so the bill of materials could not name it")


def describe(package: str) -> Component:
    fields = "${Package} ${Version} ${Architecture} ${source:Package}"
    name, version, architecture, source = output_of("dpkg-query", "--show", "--showformat", fields, package).split()
    system = platform.freedesktop_os_release()
    release = f"{system['ID']}-{system.get('VERSION_ID', 'unstable')}"
    qualifiers = f"?arch={architecture}&distro={release}&upstream={source}"
    return Component(f"deb/{system['ID']}", name, version, qualifiers=qualifiers)


class Root:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.system_files: set[Path] = set()

    def place(self, path: str | Path) -> Path:
        target = self.folder / Path(path).relative_to("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        return target

    def add_program(self, built: Path, path: str) -> None:
        output_of("install", "--strip", built, self.place(path))
        self.add_libraries_of(built)

    def add_utility(self, path: Path) -> None:
        self.add_system_file(path)
        self.add_libraries_of(path)

    def add_libraries_of(self, program: Path) -> None:
        listing = output_of("ldd", program)
        if "not found" in listing:
            sys.exit(f"{program} needs a library that this machine lacks:\n{listing}")
        for library in map(Path, re.findall(r"(/\S+) \(0x", listing)):
            self.add_system_file(library)
            if library.name == "libc.so.6":
                for resolver in RESOLVERS:
                    self.add_system_file(library.with_name(resolver))

    def add_system_file(self, path: Path) -> None:
        shutil.copy(path, self.place(path))
        self.system_files.add(path)

    def add_authorities(self) -> None:
        """The builder's own bundle is not used: it may trust private authorities, such as a proxy's."""
        certificates = sorted(PUBLIC_AUTHORITIES.glob("*.crt"))
        if not certificates:
            sys.exit("the public certificate authorities are missing: install the package ca-certificates")
        self.place("/etc/ssl/certs/ca-certificates.crt").write_text("".join(map(Path.read_text, certificates)))
        self.system_files.add(certificates[0])

    def add_configuration(self) -> None:
        users = f"root:x:0:0::/:/sbin/nologin\ncharter:x:{USER_ID}:{USER_ID}::/tmp:/sbin/nologin\n"
        self.place("/etc/passwd").write_text(users)
        self.place("/etc/group").write_text(f"root:x:0:\ncharter:x:{USER_ID}:\n")
        self.place("/etc/nsswitch.conf").write_text("hosts: files dns\n")
        self.place("/tmp").mkdir()
        self.place("/tmp").chmod(0o1777)

    def record_packages(self) -> list[Component]:
        """Adds the licences of the system's files, and their versions where scanners of images look for them."""
        for file in filter(Path.exists, RELEASE_FILES):
            shutil.copy(file, self.place(file))
        shutil.copytree("/usr/share/common-licenses", self.place("/usr/share/common-licenses"))
        components = []
        for package in set(map(package_of, self.system_files)):
            component = describe(package)
            status = output_of("dpkg-query", "--status", package)
            self.place(f"/var/lib/dpkg/status.d/{component.name}").write_text(status)
            notice = f"/usr/share/doc/{component.name}/copyright"
            shutil.copy(notice, self.place(notice))
            components.append(component)
        return components
