# shellcheck shell=bash disable=SC2154 # setup.sh sets `checkout`, `tools` and `folder`
# Where tools come from. Each function runs in the folder of one tool, needs no root, and writes only to the checkout.

# NAME=VALUE for the launchers that `expose` writes
variables=()
apt_folder=$tools/apt/system
apt_options=()

needs() {
  type -P "$1" >/dev/null || { echo "this machine has no $1" >&2; return 1; }
}

# Puts a launcher into $tools/bin. It carries all that the program needs, because some tests clear the environment.
expose_as() { # name, path in the tool's folder
  local program=$folder/$2 libraries='' candidate variable
  # Debian is moving its programs into /usr, and apt leaves out the dependencies that the system has.
  for candidate in {"$folder",}{,/usr}/"$2"; do
    if [ -e "$candidate" ]; then program=$candidate; break; fi
  done
  [ -x "$program" ] || { echo "$2 is not in the packages" >&2; return 1; }
  for candidate in "$folder"{,/usr}/lib/*-linux-gnu{,/pulseaudio,/samba,/systemd}; do
    [ ! -d "$candidate" ] || libraries+=$candidate:
  done
  {
    echo '#!/bin/sh'
    echo "# of the tool in $folder"
    [ -z "$libraries" ] || echo "export \"LD_LIBRARY_PATH=${libraries%:}\${LD_LIBRARY_PATH:+:\$LD_LIBRARY_PATH}\""
    for variable in "${variables[@]}"; do echo "export \"$variable\""; done
    echo "exec \"$program\" \"\$@\""
  } >"$tools/bin/$1"
  chmod 755 "$tools/bin/$1"
}

expose() { # paths in the tool's folder
  local path
  for path in "$@"; do expose_as "${path##*/}" "$path"; done
}

# Puts a Python into $tools/bin that finds what `from_pypi` has installed.
expose_python_as() { # name
  local python
  # A version manager's `python3` is a script that needs its environment.
  python=$(python3 -c 'import sys; print(sys.executable)')
  [[ $python != "$tools"/* ]] || python=$tools/bin/python3
  ln -s "$python" python
  variables=("PYTHONPATH=$folder")
  expose_as "$1" python
}

# Runs apt with lists and a cache of its own. It fetches the lists once in a run of setup.sh.
own_apt() { # apt-get or apt-cache, arguments
  needs apt-get
  mkdir -p "$apt_folder"/{lists,archives}/partial
  # The system's hooks would write to the system's folders.
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$apt_folder/apt.conf"
  local options=(-q -c "$apt_folder/apt.conf" -o "Dir::State::Lists=$apt_folder/lists" -o "Dir::Cache=$apt_folder")
  options+=(-o Dir::Cache::pkgcache=pkgcache.bin -o Debug::NoLocking=1 -o "APT::Sandbox::User=$(id -un)")
  options+=(-o Acquire::Languages=none -o Acquire::Retries=3 "${apt_options[@]}")
  if [ ! -e "$apt_folder/updated" ]; then
    apt-get "${options[@]}" update >&2
    touch "$apt_folder/updated"
  fi
  "$1" "${options[@]}" "${@:2}"
}

release_of_system() { sed -n 's/^VERSION_CODENAME=//p' /etc/os-release; }

# Prints a line for apt's sources, on the mirror that the system uses.
source_line() { # deb or deb-src, release
  local mirror
  needs apt-get
  # shellcheck disable=SC2016 # apt expands the format
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $(release_of_system)" | sed -n 1p)
  echo "$1 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $2 main"
}

use_sources() { # name, lines
  apt_folder=$tools/apt/$1
  mkdir -p "$apt_folder"
  printf '%s\n' "${@:2}" >"$apt_folder/sources.list"
  apt_options=(-o "Dir::Etc::SourceList=$apt_folder/sources.list" -o Dir::Etc::SourceParts=-)
}

# On this release, later packages and sources come from its backports.
with_backports_on() { # release
  [ "$(release_of_system)" = "$1" ] || return 0
  use_sources backports "$(source_line deb "$1")" "$(source_line deb "$1-backports")" \
    "$(source_line deb-src "$1-backports")"
  apt_options+=(-o "APT::Default-Release=$1-backports")
}

unpack() { # folder with packages
  local package
  for package in "$1"/*.deb; do
    # The C library has to fit the system's loader.
    [[ ${package##*/} == libc6_* ]] || dpkg-deb --extract "$package" "$folder"
    rm "$package"
  done
  rm -rf "$folder"/usr/share/{doc,man,locale}
}

# Unpacks packages, and those of their dependencies that the system lacks.
from_debian() { # packages
  rm -f "$apt_folder"/archives/*.deb
  own_apt apt-get install --yes --download-only --reinstall --no-install-recommends "$@"
  unpack "$apt_folder/archives"
}

# Unpacks a package of another release, without its dependencies.
from_debian_release() { # release, package
  use_sources "$1" "$(source_line deb "$1")"
  own_apt apt-get download "$2/$1"
  unpack .
}

# Takes files from the source of a package.
from_debian_source() { # package, patterns of paths
  [ ${#apt_options[@]} -gt 0 ] || use_sources source "$(source_line deb-src "$(release_of_system)")"
  own_apt apt-get source --download-only --tar-only "$1"
  # dpkg-deb can read xz where the system has no program for it, but tar can't.
  type -P xz >/dev/null || { from_debian xz-utils; local PATH=$folder/usr/bin:$PATH; }
  tar -xf "$1"_*.orig.tar.?z --wildcards --transform 's|.*/||' "${@:2}"
  rm "$1"_*.tar.?z
}

debian_version() { own_apt apt-cache policy "$1" | LC_ALL=C awk 'NR == 3 { print $2 }'; }

from_conda() { # options and packages
  needs micromamba
  # It wants to create the folder itself, and notes its environments in the home folder.
  cd "$tools" || return
  rmdir "$folder"
  [ ! -f "$HOME/.condarc" ] || export CONDARC=${CONDARC:-$HOME/.condarc}
  HOME=$tools/conda micromamba create --yes --root-prefix "$tools/conda" --prefix "$folder" --override-channels \
    --channel conda-forge "$@"
  cd "$folder" || return
}

from_conda_or_cargo() { # package, version
  if type -P micromamba >/dev/null; then
    from_conda "$1=$2"
  else
    cargo install --locked --debug --root "$folder" "$1@$2"
  fi
  expose "bin/$1"
}

from_pypi() { # requirements
  works_python || { echo "this machine has no Python 3.11 with pip" >&2; return 1; }
  python3 -m pip install --quiet --disable-pip-version-check --no-cache-dir --target "$folder" "$@"
}

from_npm() { # folder with a lock file, and options
  works_node || { echo "this machine has no recent Node.js" >&2; return 1; }
  npm --prefix "$checkout/$1" --cache "$tools/npm" ci "${@:2}"
}

from_maven() { # group:artifact:version:type
  needs mvn
  mvn --batch-mode --quiet "-Dmaven.repo.local=$folder/repository" \
    org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy "-Dartifact=$1" "-DoutputDirectory=$folder"
  rm -rf "$folder/repository"
}
