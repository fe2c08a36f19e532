# The syntax of HAProxy. See configuration.awk. The line that begins a section is printed as a block.

function start(   at, path, paths) {
  readUnit("^haproxy$");
  for (at = 1; at <= arguments; at++) {
    if (argument[at] == "--") while (at < arguments) path[++paths] = argument[++at];
    else if (argument[at] == "-f" && argument[at + 1] !~ /^(-|$)/) path[++paths] = argument[++at];
  }
  if (!paths) path[++paths] = "/etc/haproxy/haproxy.cfg";
  print "main" field(absolute(path[1], option("-C", "")));
  for (at = 1; at <= paths; at++) readFiles(absolute(path[at], option("-C", "")), 0, "*.cfg");
}

# Takes a variable from "rest", and returns its value. An unknown one is kept, as HAProxy predefines some log formats.
function takeVariable(   name, otherwise, hasDefault) {
  if (!match(rest, /^([{][^}]+[}]|[A-Za-z_][A-Za-z0-9_]*)/)) return "$";
  name = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1); gsub(/[{}]|\[[*]\]/, "", name);
  hasDefault = index(name, "-");
  if (hasDefault) { otherwise = substr(name, hasDefault + 1); name = substr(name, 1, hasDefault - 1); }
  return name in variable ? variable[name] : hasDefault ? otherwise : "${" name "}";
}

# Takes what follows a backslash from "rest", and returns the character that it stands for.
function takeEscape(   first, digits) {
  first = substr(rest, 1, 1); digits = "123456789abcdef";
  if (rest ~ /^x[0-7][0-9A-Fa-f]/ && rest !~ /^x00/) {
    first = 16 * index(digits, substr(rest, 2, 1)) + index(digits, tolower(substr(rest, 3, 1))); rest = substr(rest, 4);
    return sprintf("%c", first);
  }
  if (first !~ /[ #\\'"$tnr]/) return "\\";
  rest = substr(rest, 2);
  return first == "t" ? "\t" : first == "n" ? "\n" : first == "r" ? "\r" : first;
}

# Splits a line into "word" and "count". Unlike in Apache, a quote may begin within a word. Returns 0 if one stays open.
function splitLine(   quote, mark, hasWord) {
  split("", word); count = 0; token = ""; rest = line " ";
  while (match(rest, /[ \t#"'\\$]/) && length(token) <= 65536) {
    token = token substr(rest, 1, RSTART - 1); mark = substr(rest, RSTART, 1); rest = substr(rest, RSTART + 1);
    if (mark == quote) quote = "";
    else if (quote == "'") token = token mark;
    else if (mark == "\\") token = token takeEscape();
    else if (mark == "$") token = token (quote == "" ? "$" : takeVariable());
    else if (quote != "") token = token mark;
    else if (mark ~ /["']/) { quote = mark; hasWord = 1; }
    else {
      if (hasWord || token != "") word[++count] = token;
      token = ""; hasWord = 0;
      if (mark == "#") break;
    }
  }
  return quote == "";
}

# Removes the prefix that selects an address family, such as ipv4@.
function socket(text) {
  if (text ~ /^(fd|ring|backend|abns|abnsz|sockpair|quic[46])@[A-Za-z0-9_.:-]*$/) return text;
  if (text ~ /^[$][{][A-Za-z0-9_]+[}]/) return "";
  sub(/^(ipv[46]|tcp[46]?|udp[46]?|mptcp[46]?)@/, "", text);
  return address(text);
}

# Prints the names with which a condition compares the Host header.
function printHosts(   at, isHost, record) {
  for (at = 2; at <= count; at++) {
    if (tolower(word[at]) ~ /^(req[.])?hdr(_dom)?\(host\)/) isHost = 1;
    else if (word[at] == "}" || word[at] == "-f" || word[at] == "-m" && word[at + 1] !~ /^(str|dom)$/) isHost = 0;
    else if (isHost && word[at] ~ /^[A-Za-z0-9][A-Za-z0-9-]*[.][A-Za-z0-9.:-]+$/) record = record field(word[at]);
  }
  if (record != "") print "hosts" record;
}

function printBind(   part, parts, at) {
  # The port is still known if the address comes from an unknown variable.
  gsub(/[$][{][A-Za-z0-9_]+[}]:/, ":", word[2]);
  parts = split(word[2], part, ",");
  for (at = 1; at <= parts; at++) print "bind" field(socket(part[at])) fields(3, "^(ssl|accept-proxy)$");
}

# Returns the option "weight" of a server as one field, if it has that option.
function weight(   at, text) {
  for (at = 2; at < count; at++) if (word[at] == "weight" && word[at + 1] ~ /^[0-9]+$/) text = field("weight=" (word[at + 1] + 0));
  return text;
}

# Whether the "balance" directive hashes a part of the request other than the address of the client.
function isKeyed(   key) {
  key = tolower(word[2] == "hash" ? word[3] : word[2]);
  if (key ~ /^src($|,)|^(req[.])?f?hdr(_ip)?\((x-forwarded-for|x-real-ip)[,)]/) return 0;
  return word[2] ~ /^(uri|url_param|hdr|hash|rdp-cookie)/;
}

# The allow-list of directives.
function directive(   name) {
  name = word[1];
  if (name == "setenv" || name == "presetenv" && !(word[2] in variable)) variable[word[2]] = word[3];
  else if (name == "log") print name field(socket(word[2])) fields(3, "^(sample|emerg|alert|crit|err|warning|notice|info|debug)$");
  else if (name ~ /^(log-format|mode|default_backend|use_backend)$/) print name field(word[2]);
  else if (name == "option" && word[2] ~ /^(httplog|httpslog|tcplog)$/) print word[2] fields(3, "^clf$");
  else if (name == "option" && word[2] ~ /^(dontlog-normal|log-separate-errors)$/) print word[2];
  else if (name == "no" && word[2] == "log") print "no-log";
  else if (name == "no" && word[3] ~ /^(dontlog-normal|log-separate-errors)$/) print word[3] field("no");
  else if (name == "disabled" || name == "enabled") print name;
  else if (name == "bind") printBind();
  else if (name == "server") print name field(word[2]) field(socket(word[3])) fields(4, "^((no-)?backup|disabled)$") weight();
  else if (name == "server-template") print name field(word[2]) field(word[3]) field(socket(word[4])) fields(5, "^(no-)?backup$") weight();
  else if (name == "default-server") print name fields(2, "^(no-)?backup$") weight();
  else if (name == "balance") print name field(isKeyed() ? "key" : "other");
  else if (name == "use-server" || name == "cookie" || name == "stick" && word[2] ~ /^(on|match)$/) print name;
  else if (name == "stats" && word[2] == "socket") print "socket" field(word[3]) fields(4, "^admin$");
  else if (name == "stats" || word[2] == "use-service" || name == "monitor-uri") print "stats";
  else if (word[2] == "set-log-level" && word[3] == "silent") print "silent";
  printHosts();
}

function beginSection() {
  if (isShown) print "}";
  isShown = word[1] ~ /^(global|defaults|frontend|listen|backend)$/;
  if (!isShown) return;
  print "{" field(word[1]) field(word[2] == "from" ? "" : word[2]) (word[count - 1] == "from" ? field(word[count]) : "");
}

# The conditions of .if depend on the build and the environment. The first branch is used, and that is reported.
function condition(path) {
  if (word[1] == ".if") { depth++; problem("condition", path); }
  else if (word[1] != ".endif") { if (!hiddenFrom) hiddenFrom = depth; }
  else if (depth > 0 && hiddenFrom == depth--) hiddenFrom = 0;
}

function parse(path) {
  while (nextLine(path)) {
    if (!splitLine()) problem("syntax", path);
    else if (word[1] ~ /^[.](if|elif|else|endif)$/) condition(path);
    else if (hiddenFrom || count == 0) continue;
    else if (word[1] ~ /^(global|defaults|frontend|listen|backend|peers|resolvers|userlist|mailers|program)$/) beginSection();
    else if (word[1] ~ /^(ring|cache|http-errors|fcgi-app|log-forward|log-profile|crt-store|traces|acme)$/) beginSection();
    else if (isShown) directive();
  }
  if (isShown) print "}";
  isShown = depth = hiddenFrom = 0;
}
