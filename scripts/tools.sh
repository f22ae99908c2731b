# tools.sh: installs the programs that tests need into .build/tools. Sourced after common.sh.

tools=$PWD/.build/tools

# Installs programs of conda-forge in a folder of their own, where micromamba is there.
forge() { # forge FOLDER PACKAGE ...
  command -v micromamba >/dev/null || return
  mkdir -p "$tools"
  micromamba create --yes --quiet --prefix "$tools/$1" --channel conda-forge "${@:2}" >"$tools/$1.log" 2>&1
}

# Unpacks Debian packages into a folder of their own, because installing them would start servers.
unpack() { # unpack FOLDER PACKAGE ...
  command -v apt-get >/dev/null || return
  mkdir -p "$tools"
  (
    cd "$tools" && { apt-get download -qq "${@:2}" || { apt-get update -qq && apt-get download -qq "${@:2}"; }; } || exit
    for package in "${@:2}"; do dpkg -x "$package"_*.deb "$1" && rm "$package"_*.deb || exit; done
  ) >"$tools/$1.log" 2>&1
}

# Puts Helm on the path. Fails if it cannot be installed.
has_helm() {
  export PATH=$PATH:$tools/helm/bin
  command -v helm >/dev/null || forge helm kubernetes-helm
}

# Installs MinIO for the S3 tests. Without it they run against moto (Tests/Cluster/object_store.py).
need_minio() {
  [[ -x $tools/minio/bin/minio && -x $tools/minio/bin/mc ]] || forge minio minio-server minio-client ||
    echo "Cannot install MinIO, which requires micromamba and conda-forge. The S3 tests will use moto instead."
}

# Unpacks Postfix, of which the tests of email start private instances (Tests/Cluster/postfix.py).
need_postfix() {
  need_packages libdb5.3 libicu72 libnsl2 libsasl2-2
  [[ -x $tools/postfix/usr/lib/postfix/sbin/master ]] || unpack postfix postfix ||
    die "cannot unpack Debian's postfix package; see $tools/postfix.log"
}

# Unpacks nginx, of which the tests of proxies start private instances (Tests/Cluster/test_proxies.py).
need_nginx() {
  [[ -x $tools/nginx/usr/sbin/nginx ]] || unpack nginx nginx || die "cannot unpack Debian's nginx package; see $tools/nginx.log"
}

# Unpacks LemonLDAP::NG, of which a test of OpenID Connect starts a private instance (Tests/Cluster/lemonldap.py).
need_lemonldap() {
  need_packages lib{apache-session,cache-cache,clone,config-inifiles,html-template,io-string,json,json-xs}-perl \
    lib{list-moreutils,mouse,net-cidr,plack,regexp-assemble,string-random,text-unidecode,www}-perl \
    libcrypt-{openssl-bignum,openssl-rsa,openssl-x509,rijndael,urandom}-perl
  [[ -f $tools/lemonldap/usr/share/lemonldap-ng/portal/htdocs/index.psgi ]] ||
    unpack lemonldap liblemonldap-ng-{common,handler,portal}-perl ||
    die "cannot unpack Debian's LemonLDAP::NG packages; see $tools/lemonldap.log"
}

# Installs Chromium and the JavaScript checkers for the tests of the web pages.
need_browser() {
  need_packages chromium-headless-shell eslint nodejs node-typescript
  # web-assets.sh downloads the chart library with pip.
  python3 -m pip --version >/dev/null 2>&1 || need_packages python3-pip
}
