# python.sh: the Python environments in which the tests run. Sourced after common.sh.

# One line for each test, with a count that progress.sh can show.
# shellcheck disable=SC2034 # used by the scripts that source this one
pytest_options=(-v -x --tb=short --durations=15 -o console_output_style=count -p no:cacheprovider)

# Many container images turn the bytecode cache off. Each process would then compile every module that it imports.
unset PYTHONDONTWRITEBYTECODE
export PYTHONPYCACHEPREFIX=$PWD/.build/bytecode

# Creates or completes .venv with the packages of the tests, of their Ethereum chain and of the named files. It uses
# the distribution's Python, which needs a quarter less time than one built with pyenv's defaults.
need_python() { PATH=/usr/bin:$PATH need_venv .venv Tests/requirements.txt demo/ethereum/requirements.txt "$@"; }

# Creates the environment of the linters and MkDocs. It is separate so that make check needs no test packages.
need_linters() { need_venv .build/python/lint scripts/requirements.txt; }

# Creates the environments of the trading bots. They are separate because hummingbot's wheel requires Python 3.12,
# nautilus_trader 2 requires 3.13, and nautilus_trader 1 and ccxt pin different versions of uvloop.
need_bots() {
  need_environment bots 3.12
  need_environment nautilus1 3.13
  need_environment nautilus2 3.13
  # As the manual installs it, which compiles it on Debian 12.
  need_packages python3-dev
  PIP_NO_DEPS=1 need_venv .build/python/hummingbot demo/hummingbot/requirements.txt
}

# Creates .build/python/$1 with Python $2 and the packages pinned in Tests/Compat/$1.txt. The packages in $1-alone.txt,
# if that file exists, are installed without their dependencies.
need_environment() {
  local place=$PWD/.build/python/$1 version=$2 pins=Tests/Compat/$1 wanted wheels=()
  local install=("$place/bin/python3" -m pip install --quiet --disable-pip-version-check --no-compile --prefer-binary)
  wanted=$(echo "$version" && sha256sum "$pins"*.txt)
  [[ -f $place/requirements.done && $(cat "$place/requirements.done") == "$wanted" ]] && return
  echo "Preparing .build/python/$1"
  rm -rf "$place"
  if command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$place" --override-channels --channel conda-forge \
      "python=$version" pip libstdcxx >/dev/null || die "micromamba could not install Python $version"
    # hummingbot's wheel is tagged for glibc 2.39 only because it needs a recent libstdc++, which this environment has.
    # On an older system, pip would otherwise compile the whole bot.
    wheels=(--platform "manylinux_2_39_$(uname -m)" --target "$place/lib/python$version/site-packages")
  else
    "python$version" -m venv "$place" ||
      die "the trading bots require Python $version; put python$version (with its venv module) or micromamba on PATH"
  fi
  "${install[@]}" --requirement "$pins.txt" || die "pip could not install $pins.txt"
  if [[ -f $pins-alone.txt ]]; then
    "${install[@]}" --no-deps "${wheels[@]}" --requirement "$pins-alone.txt" ||
      die "pip could not install $pins-alone.txt"
  fi
  echo "$wanted" >"$place/requirements.done"
}
