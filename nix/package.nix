# Installs the bundle of a release, and runs it on the Node of nixpkgs. The bundle has no dependencies, so nothing is
# fetched or compiled. Use this file from the plasmatop-VERSION.tgz of `npm pack`, because a checkout has no bundle.
{
  lib,
  stdenvNoCC,
  installShellFiles,
  makeWrapper,
  nodejs_26,
  openssh,
}:
assert lib.assertMsg (builtins.pathExists ../dist/cli.js)
  "plasmatop: this folder has no bundle. Use nix/package.nix from the release's .tgz; see docs/install.md.";
stdenvNoCC.mkDerivation {
  pname = "plasmatop";
  inherit (lib.importJSON ../package.json) version;
  src = ../.;

  nativeBuildInputs = [
    installShellFiles
    makeWrapper
  ];

  # The scripts in share/ are copied to other hosts, which do not have this store.
  dontPatchShebangs = true;

  installPhase = ''
    runHook preInstall
    mkdir -p $out/lib/plasmatop $out/share/doc/plasmatop
    cp -r bin dist package.json $out/lib/plasmatop
    cp -r docs known $out/share/doc/plasmatop
    cp -r share $out/share/plasmatop
    makeWrapper ${lib.getExe nodejs_26} $out/bin/plasmatop \
      --add-flags $out/lib/plasmatop/bin/plasmatop.js \
      --suffix PATH : ${lib.makeBinPath [ openssh ]}
    installManPage man/plasmatop.1
    for shell in bash zsh fish; do
      $out/bin/plasmatop completion $shell > plasmatop.$shell
    done
    installShellCompletion plasmatop.{bash,zsh,fish}
    runHook postInstall
  '';

  meta = {
    description = "Terminal console for a cluster of systemd services";
    license = lib.licenses.mit;
    mainProgram = "plasmatop";
    platforms = lib.platforms.linux;
  };
}
