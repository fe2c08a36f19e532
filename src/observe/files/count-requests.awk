# Counts the requests in a part of a log, and passes on the last of its other lines. This runs on the node, so that
# client addresses and query strings stay there. read-ranges.ts starts the program and parses its output.
#
# Variables:
#   limit    the number of bytes in the part; a last line that is incomplete is left for the next reading
#   flags    m: the first line is incomplete; d: count by time; j: the input is from journalctl;
#            a: all lines are requests; h: pass on no other lines;
#            v: pass on every line, for a viewer, and count nothing
#   table    all layouts, separated by "+"; logs/access/layout.ts describes their steps
#   layouts  the numbers of the layouts to try on each line, separated by ":"
#   console  the address from which plasmatop has logged in
#
# Output:
#   requests TIME LAYOUT PATH STATUS FLAGS CLIENTS COUNT MEAN_MS     (an unknown value is "-")
#   text LINE
#   read BYTES TEXT_LINES UNDERSTOOD_LINES UNKNOWN_LINES SUCCESSES TIME_OF_LAST_LINE

BEGIN {
  TEXT_LINES = flags ~ /v/ ? 1000000 : 200; PATHS_MAX = 200; SLOW_MS = 5000;
  split(table, written, "+");
  layoutCount = split(layouts, wanted, ":");
  for (at = 1; at <= layoutCount; at++) loadLayout(at, written[wanted[at] + 1]);
}

# A step is one letter for the operation, one for the role of the value, and a literal with _XX for special bytes.
function loadLayout(layout, text,  parts, count, at, needed) {
  count = split(text, parts, ":");
  firstStep[layout] = stepCount + 1;
  for (at = 1; at <= count; at++) {
    operation[++stepCount] = substr(parts[at], 1, 1);
    role[stepCount] = substr(parts[at], 2, 1);
    literal[stepCount] = decode(substr(parts[at], 3));
    # One search for the longest literal rules out most layouts, at a fraction of the cost of their steps.
    needed = operation[stepCount] ~ /[LRPSC]/ ? trimEnd(literal[stepCount]) : "";
    if (length(needed) > length(required[layout])) required[layout] = needed;
  }
  lastStep[layout] = stepCount;
}

function hexDigit(text, at) { return index("123456789abcdef", substr(text, at, 1)); }

function decode(text,  at, result) {
  while ((at = index(text, "_")) > 0) {
    result = result substr(text, 1, at - 1) sprintf("%c", 16 * hexDigit(text, at + 1) + hexDigit(text, at + 2));
    text = substr(text, at + 3);
  }
  return result text;
}

# The position of the last occurrence, or 0.
function lastIndex(text, part,  at, size) {
  size = length(part);
  for (at = length(text) - size + 1; at > 0; at--) if (substr(text, at, size) == part) return at;
  return 0;
}

# A pattern for the end of a text would take quadratic time on a long run of spaces.
function trimEnd(text,  size) {
  for (size = length(text); size > 0 && index(" \r", substr(text, size, 1)); size--) continue;
  return substr(text, 1, size);
}

# The value of a JSON key. Within a string a quote is escaped, so a client cannot write a key there.
function jsonValue(key,  at, text) {
  if (!(at = index(line, "\"" key "\":"))) return "";
  text = substr(line, at + length(key) + 3);
  sub(/^[ []*/, "", text);
  match(text, /^("[^"]*|[^],}]*)/);
  return substr(text, 1, RLENGTH);
}

# The value of a pair key=value that is not within quotes.
function pairValue(key,  text, at, before, quotes) {
  text = " " line;
  while ((at = index(text, " " key "=")) > 0) {
    before = substr(text, 1, at);
    text = substr(text, at + 1);
    quotes += gsub(/"/, "", before);
    if (quotes % 2) continue;
    text = substr(text, length(key) + 2);
    match(text, /^("[^"]*|[^ ]*)/);
    return substr(text, 1, RLENGTH);
  }
  return "";
}

# Stores a value under its role. Returns 0 if the value cannot have that role, which means that the layout is wrong.
function store(kind, value,  words) {
  if (kind == "x") return 1;
  gsub(/^"|"$/, "", value);
  if (kind == "w") return !index(value, " ");
  if (kind == "n") return value ~ /^[-+]?[0-9.]*$/;
  if (kind == "s") { if (status == "") status = value; return value ~ /^([1-5][0-9][0-9]|0+|-1?)$/; }
  if (kind == "d" || kind == "e") {
    if (value ~ /^\+?[0-9]/ && duration[kind] == "") duration[kind] = value * scale[kind];
    return value ~ /^[-+0-9.,:e]*$/;
  }
  if (kind == "r") { if (split(value, words, " ") > 1) { method = words[1]; value = words[2]; } kind = "u"; }
  if (kind == "u") { if (target == "") target = (value == "" ? "-" : value); }
  else if (kind == "m") method = value;
  else if (kind == "t") time = time " " value;
  else if (kind == "f") { if (marks == "") marks = substr(value, 1, 2); }
  else if (kind == "c") client = client " " value;
  else if (kind == "a") agent = value;
  # A prefix is unknown text that may begin with the client and may contain a time.
  else if (kind == "p") { time = value; split(value, words, " "); client = " " words[1]; }
  return 1;
}

# Runs one step on `rest`, the part of the line that no step has taken yet. Returns 0 if the line does not fit.
function runStep(kind, what, text,  at, value) {
  if (kind == "L") {
    # If the last field is empty, the space before it has been removed with the end of the line.
    if (!(at = text == "" ? length(rest) + 1 : index(rest " ", text))) return 0;
    value = substr(rest, 1, at - 1); rest = substr(rest, at + length(text));
    return store(what, value);
  }
  if (kind == "R") {
    if (!(at = lastIndex(rest, text))) return 0;
    value = substr(rest, at + length(text)); rest = substr(rest, 1, at - 1);
    return store(what, value);
  }
  if (kind == "P") { value = substr(rest, 1, length(text)); rest = substr(rest, length(text) + 1); return value == text; }
  if (kind == "S") { at = length(rest) - length(text); value = substr(rest, at + 1); rest = substr(rest, 1, at); return value == text; }
  if (kind == "C") return index(line, text) > 0;
  if (kind == "Q") return status != "";
  if (kind == "N") return !index(line, text);
  if (kind == "U") scale[what] = text;
  else if (kind == "E") keepsErrors = 1;
  else if (kind == "F") { if (index(line, text)) marks = what; }
  else if (kind == "Z") { gsub(/, /, ",", rest); gsub(/ : /, ":", rest); }
  # A key may be missing, or hold something else than its name suggests.
  else if ((value = kind == "J" ? jsonValue(text) : pairValue(text)) != "" && !store(what, value) && what == "s") status = "";
  return 1;
}

# Whether the line is one of this layout. Sets the variables of the roles.
function fits(layout,  step) {
  rest = line; keepsErrors = 0;
  status = target = method = time = marks = client = agent = duration["d"] = duration["e"] = "";
  for (step = firstStep[layout]; step <= lastStep[layout]; step++)
    if (!runStep(operation[step], role[step], literal[step])) return 0;
  if (operation[step - 1] !~ /[JK]/) return 1;
  if (time == "") time = substr(line, 1, 40);
  # Many other records have a field "status" or "path". A whole URL is more likely a call that the program has made.
  return (target ~ /^\\?\// || target == "" && method ~ /^(GET|POST|PUT|HEAD|DELETE|PATCH)$/);
}

# Returns the node's offset from UTC, such as +0100. Most logs have their own, and need no process for this.
function localZone() {
  if (zone == "") "exec date +%z" | getline zone;
  return zone;
}

function zoneSeconds(text) {
  sub(/:/, "", text);
  return (substr(text, 1, 1) == "-" ? -60 : 60) * (substr(text, 2, 2) * 60 + substr(text, 4, 2));
}

function monthNumber(name) { return (index("JanFebMarAprMayJunJulAugSepOctNovDec", name) + 2) / 3; }

# Seconds since 1970 for a date in UTC. The year begins in March here, which puts the leap day at its end.
function epoch(year, month, day, hour, minute, second) {
  if (month + 0 < 3) { year--; month += 12; }
  day += 365 * year + int(year / 4) - int(year / 100) + int(year / 400) + int((153 * (month - 3) + 2) / 5) - 719469;
  return ((day * 24 + hour) * 60 + minute) * 60 + second;
}

# Parses ISO 8601, the common log format, ctime or Unix time. Returns seconds since 1970, or 0.
function parseTime(text,  part, seconds) {
  if (match(text, /[0-9][0-9]?[-\/ ][A-Z][a-z][a-z][-\/ ]2[0-9][0-9][0-9][: ]+[0-9]+:[0-9]+:[0-9]+/)) {
    split(substr(text, RSTART, RLENGTH), part, /[-\/: ]+/);
    seconds = epoch(part[3], monthNumber(part[2]), part[1], part[4], part[5], part[6]);
  } else if (match(text, /2[0-9][0-9][0-9][-\/][01][0-9][-\/][0-3][0-9][T ]+[0-9]+:[0-9]+:[0-9]+/)) {
    split(substr(text, RSTART, RLENGTH), part, /[-\/:T ]+/);
    seconds = epoch(part[1], part[2], part[3], part[4], part[5], part[6]);
  } else if (match(text, /[A-Z][a-z][a-z] +[0-9]+ [0-9]+:[0-9]+:[0-9]+ 2[0-9][0-9][0-9]/)) {
    split(substr(text, RSTART, RLENGTH), part, /[: ]+/);
    seconds = epoch(part[6], monthNumber(part[1]), part[2], part[3], part[4], part[5]);
  } else return match(text, /^ ?[12][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]/) ? substr(text, RLENGTH - 9, 10) + 0 : 0;
  text = substr(text, RSTART + RLENGTH);
  sub(/^[.,][0-9]+/, "", text); sub(/^ /, "", text);
  return seconds - (text ~ /^(Z|UTC|GMT)/ ? 0 : zoneSeconds(text ~ /^[-+][0-9][0-9]/ ? text : localZone()));
}

# When the line was written. Lines are written in order, so one that is dated by the start of a slow request is not
# older than the line before it.
function writtenAt() {
  if (flags ~ /j/) return int($0);
  if (time != parsedText) { parsedText = time; parsedTime = parseTime(substr(time, 1, 300)); }
  if (parsedTime > newestTime) newestTime = parsedTime;
  return parsedTime ? newestTime : 0;
}

# Only the first distinctive segment of a path is kept, and not even that if it may be an id.
function section(  part, count, at, path) {
  count = split(target, part, "/");
  for (at = 2; at <= count && at < 6; at++) {
    if (part[at] !~ /^[A-Za-z0-9._-]*$/ || part[at] ~ /[0-9].*[0-9]/ || length(part[at]) > 24) return path "/*";
    path = path "/" part[at];
    if (part[at] !~ /^(api|rest|v[0-9]|[a-z][a-z])$/) break;
  }
  return at < count && part[at + 1] != "" ? path "/*" : path == "" ? "/" : path;
}

# Whether the request is from plasmatop, a load balancer or another monitor.
function isMonitoring() {
  if (index(line, "plasmatop") || method == "OPTIONS" || marks == "i") return 1;
  # A site may have a real page with one of these names.
  if (agent !~ /^Mozilla/ && target ~ /^\/([-_]\/?)?(health|ready|live|ping|metrics|stats)(z|[-_]?check|\.php)?\/?$/) return 1;
  # Without a user agent, the requests of plasmatop are known by their address.
  return target == "/" && agent ~ /^-?$/ && (index(client " ", " " console " ") == 1 || index(client " ", " 127.0.0.1 ") == 1);
}

# Notes the result for a client, which is an address with or without a user agent. The path "" stands for all paths.
function noteClient(path, who, isFailure) {
  if (isFailure) { if (++failuresOf[path, who] == 3) candidates[path, ++candidateCount[path]] = who; }
  else if (status < 300) { servedOf[path, who]++; servedOf["", who]++; }
}

# "path" or "log" if one client has nearly all failures of the path, while others are served on it or elsewhere. A
# monitor's few successes do not count, because the one client may be a proxy that carries all real traffic.
function singleClient(path,  at, who, least, result) {
  result = "-"; least = failures[path] / 10;
  for (at = 1; at <= candidateCount[path]; at++) {
    who = candidates[path, at];
    if (failuresOf[path, who] < 0.9 * failures[path]) continue;
    if (served[path] - servedOf[path, who] >= least) return "path";
    if (served[""] - servedOf["", who] >= least) result = "log";
  }
  return result;
}

# Counts a duration, rounded to two significant digits. A mean would hide the slowest requests.
function addToHistogram(key, ms,  step) {
  if (ms < 0 || ms > 99999999) return;
  for (step = 1; ms >= 100 * step; step *= 10) continue;
  ms = int(ms / step + 0.5) * step;
  if (histogram[key, ms]++ == 0) buckets[key] = buckets[key] " " ms;
}

# Returns " MS:COUNT" for each duration of these requests.
function histogramOf(key,  ms, count, at, result) {
  count = split(buckets[key], ms, " ");
  for (at = 1; at <= count; at++) result = result " " ms[at] ":" histogram[key, ms[at]];
  return result;
}

function countRequest(  path, ms, speed, isFailure, key) {
  path = section();
  if (!(path in paths)) { if (pathCount++ < PATHS_MAX) paths[path]; else path = "/*"; }
  ms = duration["d"] == "" ? duration["e"] : duration["d"];
  # The limits between these classes are those of logs/access/outcome.ts, which judges their mean duration.
  speed = ms == "" ? "-" : (ms >= 1000) + (ms >= SLOW_MS);
  isFailure = status < 100 || status >= 400 || speed == 2;
  if (isFailure) failures[path]++; else if (status < 300) { served[path]++; served[""]++; }
  noteClient(path, client, isFailure); noteClient(path, client "\n" agent, isFailure);
  if (marks !~ /^[-A-Za-z0-9]+$/) marks = "-";
  key = sprintf("%.0f", lastTime - lastTime % 5) " " layout " " path " " status " " marks " " isFailure " " speed;
  counts[key]++; totalMs[key] += ms;
  if (ms != "") addToHistogram(key, ms);
}

function keepText() { text[texts++ % TEXT_LINES] = $0; }

function handleRequest() {
  understood++;
  # An application may log an error with the fields of its request.
  if (flags !~ /h/ && keepsErrors && isErrorLine()) keepText();
  lastTime = flags ~ /d/ ? writtenAt() : 0;
  if (target == "") target = "/*";
  gsub(/\\\//, "/", target); sub(/^[a-z]+:\/\/[^\/]*$/, "/", target); sub(/^[a-z]+:\/\//, "", target); sub(/[?#; ].*/, "", target);
  # A line without a status is a TCP session, and one without a path is a malformed request.
  if (status == "" || !sub(/^[^\/]*\//, "/", target)) return;
  status = status + 0 < 100 ? 0 : status + 0;
  if (status >= 200 && status < 400) successes++;
  if (!isMonitoring()) countRequest();
}

# Whether the line has the level of an error or a warning. The request in it is not searched, because a client wrote it.
function isErrorLine(  start) {
  # CUPS writes a letter for the level, and then the time of an access log.
  if (line ~ /^[EW] \[[0-9][0-9]\//) return 1;
  start = substr(line, 1, 100);
  sub(/(GET|POST|PUT|HEAD|DELETE|PATCH|OPTIONS)[^A-Za-z_].*|[ "=]\/.*/, "", start);
  start = tolower(start " " jsonValue("level") " " pairValue("level"));
  return start ~ /(^|[^a-z\/_-])(err|error|warn|warning|crit|critical|alert|emerg|fatal|exception|failed)([^a-z]|$)/;
}

# A line that fits no layout stays on the node if it resembles a request, unless it is an error.
function handleOtherLine(  hasMethod, hasPath, isRequest) {
  if (flags ~ /a/) { unknown++; return; }
  hasMethod = index(line, "/") && line ~ /(GET|POST|PUT|HEAD|DELETE|PATCH|OPTIONS)[^A-Za-z_]/;
  hasPath = line ~ /[^0-9A-Za-z\/]\/[^\/]/;
  isRequest = hasMethod && (hasPath || index(line, "://")) || line ~ /\[[0-9][0-9]\/[A-Z][a-z][a-z]\/[0-9]+:/ || hasPath && line ~ /[?][A-Za-z_]+=/;
  if (isRequest && isErrorLine()) isRequest = 0;
  # A line with only a URL is more likely a call that the program has made. nginx appends the request to the last line
  # of an error.
  if (isRequest && !index(line, ", request: ") && hasMethod && hasPath && line ~ /[^0-9A-Za-z.\/][1-5][0-9][0-9]([^0-9A-Za-z.]|$)/) unknown++;
  if (flags !~ /h/ && !isRequest) keepText();
}

bytes + length($0) >= limit + 0 { exit; }

{ bytes += length($0) + 1; }

NR == 1 && flags ~ /m/ { next; }

flags ~ /v/ { keepText(); next; }

{
  $0 = substr($0, 1, 16000); line = trimEnd($0); lastTime = 0;
  # The journal and syslog put a time, a host and a program before each line.
  sub(/^([0-9]+\.[0-9]+|2[-0-9]+T[-+0-9:.Z]+|[A-Z][a-z][a-z] +[0-9]+ [0-9:]+) [^ ]+ [^ ]+: +/, "", line);
  # rsyslog escapes a tab.
  if (index(line, "#011")) gsub(/#011/, "\t", line);
  # With escaped quotes out of the way, the next quote ends a field, whatever a client has sent.
  if (index(line, "\\")) { gsub(/\\\\/, "_", line); gsub(/\\"/, "_", line); }
  # The keys of these objects are chosen by the client.
  if (index(line, "{")) gsub(/"(query|params|args|body)": ?[{][^}]*/, "", line);
  for (layout = 1; layout <= layoutCount; layout++)
    if ((required[layout] == "" || index(line, required[layout])) && fits(layout)) break;
  if (layout <= layoutCount) handleRequest();
  else if (line != "") handleOtherLine();
}

END {
  for (key in counts) {
    split(key, part, " ");
    mean = part[7] == "-" ? "-" : sprintf("%.0f", int(totalMs[key] / counts[key]));
    if (!(part[3] in clients)) { verdict = singleClient(part[3]); clients[part[3]] = verdict; }
    print "requests", part[1], part[2], part[3], part[4], part[5], (part[6] ? clients[part[3]] : "-"), counts[key], mean histogramOf(key);
  }
  for (at = texts > TEXT_LINES ? texts - TEXT_LINES : 0; at < texts; at++) print "text", substr(text[at % TEXT_LINES], 1, 2000);
  printf "read %d %d %d %d %d %.0f\n", bytes, texts, understood, unknown, successes, lastTime;
}
