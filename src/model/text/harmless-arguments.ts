/**
 * Decides which arguments of a command may be stored. Any argument may be a password, so one is kept only if it is on
 * an allowlist here, or is in a position where the program accepts only a name. Pure.
 */
import { SYSTEM_FOLDER } from './random-tokens.ts';

const MANAGERS =
  /^(?:systemctl|apt(?:-get|-mark|itude)?|dpkg|dnf|yum|rpm|zypper|snap|nixos-rebuild|supervisorctl|docker|podman)$/u;
const KILLERS = /^(?:p?kill|killall)$/u;
const NETWORK_TOOLS = /^(?:nft|ip6?tables[\w-]*|ufw|firewall-cmd|ip|tc)$/u;

/** The names of units or packages follow these verbs. */
const NAMING_VERB =
  /^(?:(?:try-)?(?:reload-or-)?restart|start|stop|reload|kill|freeze|thaw|reset-failed|isolate|(?:en|dis)able|(?:un)?mask|edit|revert|(?:re)?install|remove|purge|(?:up|down)grade|update|refresh|(?:un)?hold)$/u;
const OTHER_VERB =
  /^(?:status|show|cat|is-[a-z]{1,12}|list-[a-z-]{1,16}|daemon-re(?:load|exec)|force-reload|reboot|soft-reboot|kexec|poweroff|halt|suspend|hibernate|rescue|emergency|default|(?:dist|full)-upgrade|autoremove|switch|boot|test)$/u;
/**
 * Subcommands of any program, as in `nginx -s quit`. They are listed, instead of being recognised by their position,
 * because the first argument of an unknown program may be a password.
 */
const SUBCOMMAND =
  /^(?:(?:un)?pause|resume|shutdown|quit|graceful(?:-stop)?|(?:un)?drain|promote|demote|failover|switchover|(?:un)?standby|(?:un)?ban|move|migrate|rollback|restore|reinit|reset|(?:stop|start)_app|flush(?:all|db)?|delete|drop|destroy|rm|prune|cleanup|compose|up|down|apply|deploy|scale|renew|rotate|config|set)$/iu;
/** None of these takes a secret as its value. */
const OPTION = /^(?:--|-[iqrsyPU]|--(?:now|no-block|force|runtime|yes|purge|rollback))$/u;
const SIGNAL = /^(?:-?\d{1,7}|-?(?:SIG)?(?:HUP|INT|QUIT|ABRT|KILL|SEGV|TERM|STOP|CONT|USR[12]))$/u;
const NETWORK_KEYWORD =
  /^(?:add|del(?:ete)?|set|change|replace|insert|flush|link|addr(?:ess)?|route|rule(?:set)?|table|chain|qdisc|netem|dev|via|up|down|mtu|blackhole|inet|filter|input|output|forward|tcp|udp|icmp|[sd]port|[sd]addr|accept|allow|deny|drop|reject|--(?:[sd]port|reload)|-[ADFIPXdjpst])$/iu;
/** A port, or an IPv4 address or network. */
const PORT_OR_ADDRESS = /^(?:\d{1,5}(?:\/(?:tcp|udp))?|\d{1,3}(?:\.\d{1,3}){3}(?:\/\d\d?)?)$/u;
const PATH = /^\/[\w./:@+-]{1,250}$/u;
const NAME = /^\w[\w.@*+-]{0,99}$/u;

const allowlistFor = (program: string): readonly RegExp[] => {
  if (MANAGERS.test(program) || program === 'service') return [NAMING_VERB, OTHER_VERB, SUBCOMMAND, OPTION];
  if (KILLERS.test(program)) return [SIGNAL, OPTION];
  return NETWORK_TOOLS.test(program)
    ? [NAMING_VERB, NETWORK_KEYWORD, PORT_OR_ADDRESS]
    : [NAMING_VERB, SUBCOMMAND];
};

/** A secret may follow a program, an argument or a setting with such a name. */
export const ANNOUNCES_SECRET =
  /pass|phrase|pw|psk|otp|secret|auth|token|key|cred|login|user|seal|crypt|community|^(?:echo|printf|pin|--pin)$/iu;

/**
 * Returns for each argument whether it is harmless. `program` has no path. The arguments whose position is true in
 * `isKept` count as harmless in any case.
 */
export const harmlessArguments = (
  program: string,
  args: readonly string[],
  isKept: readonly boolean[] = [],
): readonly boolean[] => {
  const allowlist = allowlistFor(program);
  let expectsName = program === 'service' || KILLERS.test(program);
  let areAllHarmless = true;
  return args.map((argument, index) => {
    const isHarmless =
      isKept[index] === true ||
      (PATH.test(argument) && SYSTEM_FOLDER.test(argument)) ||
      allowlist.some((pattern) => pattern.test(argument)) ||
      // An unknown option may take any value.
      (areAllHarmless && expectsName && NAME.test(argument));
    areAllHarmless &&= isHarmless;
    if (program === 'service') expectsName = false;
    else expectsName ||= MANAGERS.test(program) && NAMING_VERB.test(argument);
    return isHarmless;
  });
};
