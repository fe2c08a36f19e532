/**
 * Evaluates the NixOS module without downloading nixpkgs, whose functions are replaced by the few that the module uses.
 * CONTRIBUTING.md has the command that builds the package with nixpkgs itself.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { repository } from '../e2e/driver.ts';
import { missingToolReason } from '../helpers/tool.ts';

/** Returns a Nix expression that evaluates the module with these settings. */
const moduleExpression = (settings: string): string => `
  let
    lib = {
      mkEnableOption = text: { };
      mkOption = option: { };
      mkIf = condition: value: if condition then value else { };
      mkMerge = parts: builtins.foldl' (all: part: all // part) { } parts;
      concatMap = builtins.concatMap;
      importJSON = file: builtins.fromJSON (builtins.readFile file);
    };
    config.programs.plasmatop = ${settings};
  in
  (import ./nix/module.nix { inherit lib config; pkgs = { }; }).config`;

describe('the Nix files', () => {
  // Checked for each test, because the quick CI job also loads this file but does not install Nix.
  beforeEach(({ skip }) => skip(missingToolReason('nix-instantiate') !== undefined));

  const nix = async (...args: readonly string[]) =>
    execa('nix-instantiate', ['--store', 'dummy://', ...args], { cwd: repository });

  it('the Nix files have valid syntax', async () => {
    const files = globSync('nix/*.nix', { cwd: repository });
    expect(files).toHaveLength(2);
    await nix('--parse', ...files);
  });

  it('the NixOS module writes the configuration, and grants the rights of share/sudoers.all-units', async () => {
    const settings = `{
      enable = true; package = "plasmatop"; settings.nodes = [ "node01" ];
      sudo = { users = [ "ops" ]; units = [ "*" ]; };
    }`;
    const { stdout } = await nix('--eval', '--strict', '--json', '--expr', moduleExpression(settings));
    const config = JSON.parse(stdout);
    expect(config.environment.etc['plasmatop/plasmatop.yaml'].text).toBe('{"nodes":["node01"]}');
    const [rule] = config.security.sudo.extraRules;
    expect(rule).toMatchObject({ users: ['ops'], runAs: 'root' });
    const sudoers = readFileSync(join(repository, 'share/sudoers.all-units'), 'utf8');
    const sudoersRules = sudoers.matchAll(
      /^%plasmatop ALL=\(root\) NOPASSWD: \/usr\/bin\/(systemctl .*)$/gmu,
    );
    expect(rule.commands).toEqual(
      [...sudoersRules].map(([, command]) => ({
        command: `/run/current-system/sw/bin/${command}`,
        options: ['NOPASSWD'],
      })),
    );
  });
});
