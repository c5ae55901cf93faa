# Builds the files of a release and keeps them as an artifact. It publishes nothing; see docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04, files: "*" }
          - { arch: arm64, runner: ubuntu-24.04-arm, files: "*-linux-arm64*" }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      NAME: etcd-ts-${{ github.ref_name }}-linux-${{ matrix.arch }}
      IMAGE: etcd-ts:${{ github.ref_name }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
          check-latest: true
      - name: Check the tag
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - name: Build the packages and the archive
        run: npm run release -- --node "$(command -v node)"
      - name: Build the image from the archive
        run: |
          tar -xzf "dist/release/$NAME.tar.gz" -C "$RUNNER_TEMP"
          docker build -f packaging/Dockerfile --build-context "archive=$RUNNER_TEMP/$NAME" -t "$IMAGE" .
          docker save "$IMAGE" | gzip >"dist/release/$NAME-image.tar.gz"
        shell: bash
      - name: Run the image
        run: |
          docker run -d --name etcd "$IMAGE"
          docker exec etcd etcdctl --dial-timeout=1m --command-timeout=1m put key value
          docker stop etcd
          test "$(docker wait etcd)" = 0
      - uses: actions/upload-artifact@v4
        with:
          name: linux-${{ matrix.arch }}
          path: dist/release/${{ matrix.files }}

  collect:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v5
        with:
          pattern: linux-*
          merge-multiple: true
      - run: sha256sum etcd-ts-* >SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: "*"
