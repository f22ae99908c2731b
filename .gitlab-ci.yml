# Runs every part of `make test-all` on each push. A tag such as 0.2.0 publishes the package, archive and image of that
# version, with their checksums.
stages: [build, test, package, publish]

workflow:
  rules:
    - if: $CI_COMMIT_TAG =~ /^\d+\.\d+\.\d+$/
    - if: $CI_COMMIT_BRANCH

.swift:
  image: swift:6.3-bookworm
  before_script:
    - apt-get update && apt-get install -y --no-install-recommends git make

# Builds once, and runs the parts of `make test-all` that need the build directory.
build:
  extends: .swift
  stage: build
  timeout: 2h
  rules:
    - if: $CI_COMMIT_BRANCH
  script:
    - scripts/test.sh swift sim packages
    - tar -czf binaries.tar.gz -C .build/release exnode exctl exbench excustody
  artifacts:
    paths: [binaries.tar.gz]
    expire_in: 1 day

# Runs the other parts in parallel against those binaries.
test:
  extends: .swift
  stage: test
  timeout: 1h
  rules:
    - if: $CI_COMMIT_BRANCH
  parallel:
    matrix:
      - PART: [lint, cluster, web, releases, compat, deploy]
  variables:
    # These checks create network namespaces, which an unprivileged container cannot do.
    CASTLE_LEAVE_OUT: aws kubernetes
  script:
    - mkdir -p .build/release && tar -xzf binaries.tar.gz -C .build/release
    - CASTLE_BUILD=$PWD/.build/release scripts/test.sh "$PART"

package:
  extends: .swift
  stage: package
  rules:
    - if: $CI_COMMIT_TAG
  script:
    - make deb
    # The version of the binaries must match the tag.
    - ls "dist/castle_${CI_COMMIT_TAG}_amd64.deb"
  artifacts:
    paths: [dist]

container:
  stage: publish
  image: docker:28
  services: [docker:28-dind]
  rules:
    - if: $CI_COMMIT_TAG
  script:
    - echo "$CI_REGISTRY_PASSWORD" | docker login "$CI_REGISTRY" --username "$CI_REGISTRY_USER" --password-stdin
    - docker build --tag "$CI_REGISTRY_IMAGE:$CI_COMMIT_TAG" --file deploy/docker/Dockerfile dist
    - docker push "$CI_REGISTRY_IMAGE:$CI_COMMIT_TAG"

release:
  stage: publish
  image: registry.gitlab.com/gitlab-org/cli:latest
  rules:
    - if: $CI_COMMIT_TAG
  variables:
    GLAB_ENABLE_CI_AUTOLOGIN: "true"
  script:
    - glab release create "$CI_COMMIT_TAG" dist/* --name "Castle $CI_COMMIT_TAG" --notes "Checksums are in SHA256SUMS." --use-package-registry
