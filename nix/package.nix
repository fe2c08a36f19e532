# Bundles the program and runs it on the Node of nixpkgs.
{
  lib,
  buildNpmPackage,
  importNpmLock,
  installShellFiles,
  makeWrapper,
  nodejs_24,
  openssh,
}:
buildNpmPackage {
  pname = "plasmatop";
  inherit (lib.importJSON ../package.json) version;
  src = lib.cleanSource ../.;

  nodejs = nodejs_24;
  npmDeps = importNpmLock { npmRoot = ../.; };
  inherit (importNpmLock) npmConfigHook;
  # The install script of the package "node" would download a Node.
  npmRebuildFlags = [ "--ignore-scripts" ];

  nativeBuildInputs = [
    installShellFiles
    makeWrapper
  ];

  buildPhase = ''
    runHook preBuild
    node scripts/build.mjs
    runHook postBuild
  '';

  installPhase = ''
    runHook preInstall
    mkdir -p $out/lib/plasmatop/dist
    cp -r bin $out/lib/plasmatop
    cp dist/*.js dist/licences.txt $out/lib/plasmatop/dist
    makeWrapper ${lib.getExe nodejs_24} $out/bin/plasmatop \
      --add-flags "--max-semi-space-size=4 --heap-growing-percent=60 --no-parallel-scavenge $out/lib/plasmatop/bin/plasmatop.js" \
      --suffix PATH : ${lib.makeBinPath [ openssh ]}
    install -Dm644 -t $out/share/doc/plasmatop/known known/*.yaml
    install -Dm644 -t $out/share/doc/plasmatop/docs docs/*.schema.json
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
