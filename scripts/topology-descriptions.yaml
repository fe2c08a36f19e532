# The descriptions in docs/topology.schema.json, grouped by the key that contains them. file-schemas.ts adds them.

topology:
  name: The name of the topology, which is also the default name of the cluster.
  title: The display name of the topology.
  levels: The titles of the levels in which the console groups the services.
  capabilities: The functions that the cluster offers to its users.
  bootTargets: The systemd targets that a node reaches while it boots.
  firstBoot: How a new cluster forms.
  request: The name of the request that flow describes, such as "create-VM request".
  external: The systems in flow that plasmatop does not watch.
  flow: The path of a typical request through the services, as a list of hops.
  services: The services of the cluster, in display order.

levels:
  number: The number by which services refer to the level.
  title: The display name of the level.
  description: What the services of the level do.

capabilities:
  id: The name by which impact and mitigations refer to the capability.
  title: A plural noun, as in "Orders fail".
  forOperators: If true, only operators use the capability, and it is mentioned only if users lose nothing.
  flow: If true, the capability is lost when any service that receives a hop of `flow` is lost.

bootTargets:
  unit: The name of the target unit.
  after: The unit after which the target is reached. It does not affect the evaluation of a boot.
  tasks: What happens at this target, for display.

firstBoot:
  chain: The units of the boot, in order.
  steps: The one-shot units that set up the cluster.
  ready: The state in which a node has completed its boot.

ready:
  unit: The unit that marks a node as ready.
  title: The display name of that state.

steps:
  name: The name of the step on the command line.
  title: The display name of the step.
  unit: The systemd unit of the step.
  type: 'The Type= of the unit, as in systemd.service(5): simple, exec, forking, oneshot, dbus, notify, notify-reload or idle.'
  after: The units in After= of the unit file.
  requires: The units in Requires= of the unit file.
  wants: The units in Wants= of the unit file.
  restartAfter: The delay before an automatic restart, as in RestartSec=.
  excerpt: The text of the unit file, which is only displayed.
  before: The units in Before= of the unit file.
  tasks: What the step does, for display.
  service: The service that the step prepares.
  nodes: The nodes that run the step. The default is those of its service, or else all nodes.
  remainAfterExit: Whether the unit stays active after it has run, as in RemainAfterExit=.
  safeToRepeat: If true, running the step again does no harm, whatever data and role its node has by then. A rerun then needs no typed name.
  start: How long the step usually takes.

external:
  name: The name by which flow refers to the system.
  title: The display name of the system.

flow:
  from: The sender, which is a service, an external system, or client.
  to: The receiver, which is a service, an external system, or client.
  label: The label of the arrow.
  kind: With forward, the request is handed on. With call, the sender waits for a response.
  role: What the receiver does with a forwarded request, such as "Auth check".
  returns: The label of the return arrow of a call.
  port: The port of the receiver.

services:
  name: The name of the service in commands and in other keys.
  title: The display name. The default is the name.
  longName: The full name, such as "Identity and Access Management".
  purpose: What the service does.
  critical: Whether the cluster's documentation calls the service critical.
  type: 'The Type= of the unit, as in systemd.service(5): simple, exec, forking, oneshot, dbus, notify, notify-reload or idle.'
  after: The units in After= of the unit file.
  requires: The units in Requires= of the unit file.
  wants: The units in Wants= of the unit file.
  restartAfter: The delay before an automatic restart, as in RestartSec=.
  excerpt: The text of the unit file, which is only displayed.
  composeProject: The Compose project that the unit starts. The service is not healthy while no container of that project runs.
  ports: The ports on which the service listens.
  startAfter: The service from whose start the expected start time counts. It is only displayed.
  backend: The service that stores the data of this one.
  quorum: Present if the service works only while enough of its members do.
  replication: With async, a primary acknowledges writes before its replicas have them. With sync, all members have them by then. The default is async if the members report roles but need no majority.
  blindSpots: 'The checks that cannot run, each as "REASON. Remedy: STEP".'
  limitations: The faults that no check can detect. The page of the service lists them.
  system: If true, the service belongs to the operating system.
  job: If true, the service need not be running, and only its failure is a fault.
  safeToRepeat: If true, an extra run of this job does no harm, even after one that has failed halfway. Running it then needs no typed name. For a service, this applies to its ExecStartPre, ExecStartPost, ExecStop and ExecStopPost commands.
  interchangeable: If true, each instance can do the work of any other, and a restart loses no data. Known software such as nginx has this by default.
  onlyScratchFiles: If true, the private /tmp and the RuntimeDirectory= of the service hold nothing that must last, so a restart may erase them without a typed name. Most known software has this by default.
  drain: The commands that take an instance out of a load balancer before a restart, and put it back. HAProxy needs none.
  impact: What users lose when the service fails.
  level: The level of the service. The default is one above its highest dependency, or 0 for a service of the operating system.
  unit: The systemd unit, or a list of units. A * stands for all instances of a template.
  scope: With system, the units belong to the system manager. With user, they belong to systemctl --user of the ssh account.
  needs: The services without which this one cannot work, on any node.
  data: The data directory. The service is degraded while its file system accepts no writes.
  logs: Log files in addition to those that plasmatop finds. A file name may contain one *.
  start: How long a start usually takes. The default is 10s.
  timeoutStart: The time limit for a start, as in TimeoutStartSec=.
  checks: The health checks. Without any, plasmatop relies on systemd.
  mitigations: What makes a failure of the service less severe.

critical:
  value: True if the service is critical.
  reason: The explanation, for display.

ports:
  port: The port number.
  name: The purpose of the port, such as API.
  protocol: The transport protocol, tcp or udp.

drain:
  run: 'The command that takes the instance out, and returns when its open requests have ended. {node} and {address} stand for its node. Exit code 3 means that the instance was out already, so that it is not put back.'
  undo: The command that puts the instance back.
  on: The node on which both commands run. The default is the node of the instance.

backend:
  service: The name of the storing service.
  stores: The data that is stored there, for display.

quorum:
  check: The id of the check that reports the role of each member.
  documented: The quorum that the cluster's documentation states, such as 3/5, for display.
  guess: If true, nothing reports who votes. The quorum explains failures, but interrupting a running member needs the typed name.
  votes: The number of votes that are needed. The default is a majority.

impact:
  severity: With lost, the capabilities are unavailable. With degraded, they are impaired. With works, they are not affected.
  text: The consequence, such as "Nobody can order".
  capabilities: The ids of the affected capabilities.
  perNode: If true, the entry applies when the service fails on one node, and not only when it is lost everywhere.
  guess: If true, the entry is shown as uncertain and is left out of notifications.
  dependantsLose: What dependent services lack while this one is lost, such as configuration.

needs:
  service: The name of the required service.
  sameNode: If true, the service needs the instance on its own node.
  guess: If true, the dependency explains failures, but does not predict the effect of a stop.
  backends: Limits the dependency to these backends of a load balancer.

mitigations:
  text: The description of the mitigation.
  when: With instances, the mitigation applies while other instances work, but only to a service without a quorum group. With quorum, it applies while the quorum holds although votes are missing. With loss, it applies when the service is lost or failing.
  capabilities: The ids of the capabilities that it helps. The default is all affected ones.

checks: &checks
  kind: The protocol. http and https request a page, dns queries a name, tcp opens a connection, grpc calls the standard health service, and line sends lines of text. postgresql, mariadb, mysql and mqtt begin a login. mongodb sends hello, ldap reads the root DSE, and command runs a program on the node.
  id: The name of the check, which is unique within its service.
  port: The port to connect to.
  host: The address to connect to. For a service, the address is as seen from the node, and the check is forwarded through ssh.
  nodes: Limits the check to these nodes.
  group: If true, the check speaks for the whole service. It runs on one member, and changes no member's state or vote.
  site: The host name for TLS and the Host header.
  allowUnknownCa: If true, a self-signed certificate or a private CA is accepted. The dates and the host name are still verified.
  fall: The number of consecutive failures after which the check counts as failed. The default is 2.
  slow: The latency above which the instance is degraded. The default is 750ms, or 2s with site and in a check of the users block. A command has no default limit.
  path: The URL path to request.
  status: The accepted HTTP status, a class of statuses (2xx, 3xx or 4xx), or a list of these. The default is 200.
  json: If true, the body must be a JSON object.
  text: The text that the whole response must equal.
  matches: A regular expression that the first 2048 characters of the response, or a line of the command's output, must match.
  samples: A rule for the samples of a Prometheus metric, or the cells of a CSV column.
  fields: The values in the response that are evaluated or displayed.
  query: The DNS name to look up.
  type: The type of the DNS record. Only A, an IPv4 address, is supported.
  address: The IPv4 address that the response must contain.
  rcode: The error that is expected instead of an address, which is REFUSED (the query is denied) or NXDOMAIN (no such name).
  tls: Whether the connection uses TLS.
  onlyDates: If true, only the dates of the certificate are verified, and the handshake is repeated only rarely.
  starttls: The protocol in which a check with onlyDates asks the server for TLS, which is smtp, imap, pop3, ftp or postgresql.
  service: The service name in the gRPC health request.
  send: The lines of text to send.
  interval: The time between two runs, at least 1s. The default is 10s.
  timeout: The time limit for a run, at most 1m. The default is 3s.
  run: The program and its arguments. The command must not change anything.
  exit: The exit code that counts as healthy. The default is 0.
  fails: A regular expression that no line of the output may match.
  plugin: If true, the command follows the Monitoring Plugins (Nagios), and exits with 1 for a warning, 2 for an error and 3 if it cannot tell.

samples:
  name: The name of the metric or the column.
  by: The label or column that names each sample.
  equals: The value that every sample must have.
  any: If true, one matching sample is enough among those with the same value in the label or column that `by` names.
  message: The text that precedes the names of the failing samples, such as "no server for".
  servers: For a load balancer, the column with the state of each server, or the metric that counts servers by state.

fields:
  name: A JSON key, a JSONPath, a Prometheus metric, or the beginning of a line.
  role: How the value is evaluated. status must have a healthy value. fault must be absent, or must not match. connection is the state of a connection to another service. member-role is the member's role. no-takeover says that the member cannot replace a primary or a synchronous replica. cluster-size counts the members. position is the position in the replication log. replicas counts the connected replicas. replication-id identifies the history of the data. cluster-id is the same on all members of one cluster. primary-host and primary-port name the server that a replica follows. reason is the program's own explanation of an unhealthy status. info is only displayed.
  equals: The healthy value for status and connection, or the unhealthy value for fault.
  oneOf: A list of values, in place of equals.
  warning: For status, the values that mean a warning instead of an error.
  message: For status and fault, the text that is shown for an unhealthy value.
  atLeast: For fault, the threshold, as a number or as the name of another field.
  unless: For fault, other fields and their values, of which any one suppresses the fault.
  rejectsClients: If true, an unhealthy value means that the instance rejects clients or writes.
  causedByPeer: If true, an unhealthy value is caused by another member of the group.
  remedy: The advice that is shown as the next step, instead of a restart.
  synchronous: If true, a primary's writes depend on replicas only while its answer has this field, with a value other than off or false.
  roles: For member-role, a mapping from the program's own values to roles such as leader and follower.
  service: For connection, the service to which the instance connects.
  unit: For info, what the number counts, such as VMs.
  example: For info and cluster-size, an example of the value.

# The end-to-end checks in plasmatop.yaml.
check: *checks
