# Publishes the packages, the images and the chart for a tag such as v0.4.0. CONTRIBUTING.md names its variables.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  packages:
    runs-on: ubuntu-24.04
    # The packages need the C library of the system that builds them, so this is the oldest supported one.
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - name: The tag matches the version
        run: test "$GITHUB_REF_NAME" = "v$(tools/build/version --package)"
      - run: make packages
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/packages

  publish:
    needs: [test, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      - name: Build the images and the chart
        run: |
          version=$(tools/build/version)
          echo "VERSION=$version" >>"$GITHUB_ENV"
          docker build -t "${REGISTRY:?set the variable REGISTRY}/kumki:$version" .
          docker build -t "$REGISTRY/kumki-tools:$version" -f compose/tools.Dockerfile compose
          sed -i "s|repository: kumki|repository: $REGISTRY/kumki|; s|tag: \"\"|tag: $version|" chart/values.yaml
          helm package chart --destination target/packages
      - name: Push them
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          docker push "$REGISTRY/kumki:$VERSION"
          docker push "$REGISTRY/kumki-tools:$VERSION"
          helm push "target/packages/kumki-$VERSION.tgz" "oci://$REGISTRY/charts"
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          (cd target/packages && sha256sum kumki* >SHA256SUMS)
          awk '/^## / {sections++; next} sections == 1' CHANGELOG.md >target/notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file target/notes.md target/packages/*
