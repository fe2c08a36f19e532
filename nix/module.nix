# The NixOS module: the console with its configuration on a jump host, and the rights of operators on a node.
{
  config,
  lib,
  pkgs,
  ...
}:
let
  cfg = config.programs.plasmatop;
  # The same verbs as in the sudoers files.
  commands = lib.importJSON ../share/systemctl-verbs.json;
  onUnit = unit: map (command: "${command} -- ${unit}") commands;
in
{
  options.programs.plasmatop = {
    enable = lib.mkEnableOption "plasmatop, a console for a cluster of systemd services";

    package = lib.mkOption {
      type = lib.types.package;
      default = pkgs.callPackage ./package.nix { };
      defaultText = lib.literalMD "the package of the release that this module comes from";
      description = "The package to install.";
    };

    settings = lib.mkOption {
      type = lib.types.attrsOf lib.types.anything;
      default = { };
      example = {
        cluster = "prod-tokyo";
        topology = "plasmacloud";
        nodes = [
          "node01"
          "node02"
        ];
      };
      description = "The configuration, which is written to /etc/plasmatop/plasmatop.yaml unless it is empty.";
    };

    sudo = {
      users = lib.mkOption {
        type = lib.types.listOf lib.types.str;
        default = [ ];
        example = [ "ops" ];
        description = "Accounts that may act on the units of this host. This works without enable.";
      };

      units = lib.mkOption {
        type = lib.types.listOf lib.types.str;
        default = [ "*" ];
        example = [ "chainfire.service" ];
        description = "The units on which they may act. The default allows every unit, also poweroff.target.";
      };
    };
  };

  config = lib.mkMerge [
    (lib.mkIf cfg.enable {
      environment.systemPackages = [ cfg.package ];
      environment.etc = lib.mkIf (cfg.settings != { }) {
        # JSON is YAML, too.
        "plasmatop/plasmatop.yaml".text = builtins.toJSON cfg.settings;
      };
    })
    (lib.mkIf (cfg.sudo.users != [ ]) {
      security.sudo.extraRules = [
        {
          inherit (cfg.sudo) users;
          runAs = "root";
          commands = map (args: {
            command = "/run/current-system/sw/bin/systemctl ${args}";
            options = [ "NOPASSWD" ];
          }) (lib.concatMap onUnit cfg.sudo.units ++ [ "daemon-reload" ]);
        }
      ];
    })
  ];
}
