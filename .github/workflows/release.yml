# Builds and signs the files of a release, and keeps them as an artifact. It publishes nothing; see docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  audit:
    uses: ./.github/workflows/audit.yml

  build:
    needs: audit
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
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Check the tag
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      # Docker ignores the tag beside a digest, but the audit relies on it.
      - name: Build the packages and the archive twice
        run: |
          image=$(awk '$1 == "FROM" && $4 == "build" { print $2 }' packaging/Dockerfile)
          [[ $image == "node:$(docker run --rm "$image" node -p process.versions.node)-"* ]]
          docker run --rm --init --user "$(id -u):$(id -g)" -e HOME=/tmp -v "$PWD:/src" "$image" /src/.ci/reproduce
        shell: bash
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
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: linux-${{ matrix.arch }}
          path: dist/release/${{ matrix.files }}

  # Only this job can sign, and it runs no code of the repository or of its dependencies.
  sign:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      attestations: write
      contents: read
      id-token: write
    steps:
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          pattern: linux-*
          merge-multiple: true
      - run: sha256sum etcd-ts-* >SHA256SUMS
      - id: attest
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: "*"
      - name: Verify the signature as the installation guide does
        env:
          BUNDLE: ${{ steps.attest.outputs.bundle-path }}
          GH_TOKEN: ${{ github.token }}
        run: |
          cp "$BUNDLE" provenance.sigstore.json
          gh attestation verify SHA256SUMS --bundle provenance.sigstore.json --repo "$GITHUB_REPOSITORY" \
            --signer-workflow "$GITHUB_REPOSITORY/.github/workflows/release.yml" --source-ref "$GITHUB_REF"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release
          path: "*"
