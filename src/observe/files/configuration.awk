# Prints the parts of a server's configuration that plasmatop needs. This file is joined with the file for one syntax,
# which defines start() and parse(path), and which lists the directives that may leave the node.
#
# The only argument is the name of a unit. The files are found from the unit's command line and from the includes, so
# the caller cannot choose a file.
#
# Each line of the output is a record whose fields are separated by tabs:
#   NAME ARGUMENT...      a directive
#   { NAME ARGUMENT...    the beginning of a block
#   }                     the end of a block
#   ! KIND PATH           a problem with one file
#   stamp STAT            a file or folder on which the output depends, as "stat" printed it before it was read
#
# There are no stamps if they could miss a change, or if there are too many.

# Returns the text as a further field of a record.
function field(text) {
  gsub(/%/, "%25", text); gsub(/\t/, "%09", text); gsub(/\n/, "%0A", text); gsub(/\r/, "%0D", text);
  return "\t" text;
}

# Returns the words of the current directive, from the word number "from" on, that match the pattern.
function fields(from, pattern,   text) {
  for (; from <= count; from++) if (word[from] ~ pattern) text = text field(word[from]);
  return text;
}

function problem(kind, path) {
  if (!((kind, path) in reported)) print "!" field(kind) field(path);
  reported[kind, path] = 1;
  mayMissChange = 1;
}

function shellQuote(text,   part, parts, at) {
  parts = split(text, part, "'");
  text = part[1];
  for (at = 2; at <= parts; at++) text = text "'\"'\"'" part[at];
  return "'" text "'";
}

function baseName(path) { sub(/.*\//, "", path); return path; }
function folderOf(path) { sub(/\/[^\/]*$/, "", path); return path; }
function absolute(path, folder) { return path ~ /^\// ? path : folder "/" path; }

# Reduces a URL or an address to "SCHEME://HOST:PORT" or "unix:PATH", because its other parts may be credentials.
function address(text,   scheme) {
  sub(/^proxy:/, "", text);
  if (match(text, /^[a-z0-9]+:\/\//)) { scheme = substr(text, 1, RLENGTH); text = substr(text, RLENGTH + 1); }
  if (sub(/^unix([+]h2c)?[:@\/]\//, "/", text) || text ~ /^\//) {
    sub(/[:|].*/, "", text);
    return "unix:" text;
  }
  sub(/[\/?$].*/, "", text); sub(/.*@/, "", text);
  return text ~ /^([A-Za-z0-9_.*-]*|\[[0-9A-Fa-f:.]+\]|[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)(:[0-9*-]+)?$/ ? scheme text : "";
}

# Moves the text up to the closing quote from "rest" to "token", and keeps its escapes. Returns 0 if the line ends first.
function takeQuoted(quote,   found) {
  while (match(rest, /["'\\]/)) {
    found = substr(rest, RSTART, 1);
    if (found == quote) { token = token substr(rest, 1, RSTART - 1); rest = substr(rest, RSTART + 1); return 1; }
    found = RSTART + (found == "\\");
    token = token substr(rest, 1, found); rest = substr(rest, found + 1);
  }
  token = token rest; rest = "";
  return 0;
}

# Splits a line into "word" and "count". A quote counts only at the beginning of a word.
function splitWords(text,   quote) {
  split("", word); count = 0; rest = text;
  while (match(rest, /[^ \t]/)) {
    rest = substr(rest, RSTART); quote = substr(rest, 1, 1); token = "";
    if (quote == "\"" || quote == "'") { rest = substr(rest, 2); takeQuoted(quote); }
    else { match(rest, /^[^ \t]+/); token = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1); }
    word[++count] = token;
  }
}

# Keeps a line of stat, and notes in "isLarge" a file of more than 8 MiB. The times are whole seconds, so a file that has
# only just changed could change again unnoticed.
function takeStamp(entry, isLarge,   value, path) {
  split(entry, value, ",");
  path = entry; sub(/^[0-9]+,[0-9]+,[0-9]+,/, "", path);
  if (value[2] + 0 > 8388608) isLarge[path] = 1;
  if (value[1] + 0 >= startSeconds - 1 || ++stampCount > 200) mayMissChange = 1;
  else stamps[entry] = 1;
}

# Returns one line "KIND PATH" for each file that matches the pattern. The shell classifies the files first, because awk
# would hang on a named pipe, and some versions exit when they read a folder. The nearest folder is stamped where a
# new file could match the pattern.
function list(pattern,   command, entry, isLarge, hasKinds, file, files, at, text) {
  if (pattern in listed) return listed[pattern];
  command = "exec 2>/dev/null; IFS=; p=" shellQuote(pattern) ";"
    " for f in $p; do"
    "   if [ -d \"$f\" ] && [ -r \"$f\" ] && [ -x \"$f\" ]; then k=folder; f=$(cd -P \"$f\" && pwd);"
    "   elif [ -f \"$f\" ] && [ -r \"$f\" ]; then k=file;"
    "   elif [ -f \"$f\" ] || [ -d \"$f\" ]; then k=unreadable;"
    "   elif [ -c \"$f\" ]; then continue;"
    "   elif [ -e \"$f\" ]; then k=special;"
    "   elif [ -h \"$f\" ]; then k=link;"
    "   else k=missing; d=${f%/*};"
    "     while [ -n \"$d\" ] && [ ! -e \"$d\" ]; do d=${d%/*}; done;"
    "     if [ -d \"$d\" ] && ! { [ -r \"$d\" ] && [ -x \"$d\" ]; }; then k=unreadable; f=$d; fi;"
    "   fi;"
    "   case $f in *[[:cntrl:]]*) k=name; f=$(printf %s \"$f\" | tr '\\001-\\037' '?');; esac;"
    "   printf '%s %s\\n' $k \"$f\";"
    " done; echo /;"
    " d=${p%/*}; while [ -n \"$d\" ] && [ ! -e \"$d\" ]; do d=${d%/*}; done; d=${d:-/}; if [ -e \"$p\" ]; then d=; fi;"
    " exec stat -L -c %Z,%s,%i,%n -- $p $d";
  if (pattern ~ /[*?[].*\//) mayMissChange = 1;
  while ((command | getline entry) > 0) {
    if (hasKinds) takeStamp(entry, isLarge);
    else if (entry == "/") hasKinds = 1;
    else file[++files] = entry;
  }
  close(command);
  for (at = 1; at <= files; at++) text = text (file[at] ~ /^file / && substr(file[at], 6) in isLarge ? "large " substr(file[at], 6) : file[at]) "\n";
  listed[pattern] = text;
  return text;
}

function isFile(path) { return list(path) == "file " path "\n"; }

# Returns the first of several paths, separated by spaces, that exists; otherwise the first of all.
function firstExisting(paths,   path, total, at) {
  total = split(paths, path, " ");
  for (at = 1; at <= total; at++) if (list(path[at]) !~ /^missing /) return path[at];
  return path[1];
}

# Parses the files that match an absolute pattern. Of a folder, the files that match "inFolder" are parsed.
function readFiles(pattern, isOptional, inFolder,   entry, entries, at, kind, path) {
  while (sub(/\/[.]\//, "/", pattern) || sub(/\/\//, "/", pattern)) continue;
  entries = split(list(pattern), entry, "\n");
  for (at = 1; at < entries; at++) {
    kind = entry[at]; sub(/ .*/, "", kind); path = substr(entry[at], length(kind) + 2);
    if (kind == "missing" && isOptional) continue;
    if (kind != "file" && (kind != "folder" || inFolder == "")) problem(kind, path);
    else if (path in isOpen || nesting >= 20) problem("cycle", path);
    else if (++filesRead > 50000) stop(path);
    else {
      isOpen[path] = 1; nesting++;
      if (kind == "folder") readFiles(path "/" inFolder, 1, inFolder == "*" ? "*" : "");
      else { parse(path); close(path); }
      delete isOpen[path]; nesting--;
    }
  }
}

function stop(path) { problem("limit", path); exit; }

# Reads the next line of a file into "line". Returns 0 at the end of the file, and at a line that is too long.
function nextLine(path) {
  if ((getline line < path) <= 0) return 0;
  if (++linesRead > 1000000) stop(path);
  if (length(line) > 65536) { problem("large", path); return 0; }
  sub(/\r$/, "", line);
  return 1;
}

# Reads the unit's variables into "variable". The words after the server's program become "argument" and "arguments".
function readUnit(programs,   unit, command, entry, pid, started, running, at, equals) {
  unit = ARGV[1];
  command = "exec systemctl" (sub(/^user\//, "", unit) ? " --user" : "");
  command = command " show -p MainPID,ExecStart,Environment -- " shellQuote(unit);
  while ((command | getline entry) > 0) {
    if (entry ~ /^MainPID=[1-9][0-9]*$/) pid = substr(entry, 9);
    if (sub(/^ExecStart=.* argv\[\]=/, "", entry)) { sub(/ ; ignore_errors=.*/, "", entry); started = entry; }
    if (!sub(/^Environment=/, "", entry)) continue;
    splitWords(entry);
    for (at = 1; at <= count; at++) {
      equals = index(word[at], "=");
      variable[substr(word[at], 1, equals - 1)] = substr(word[at], equals + 1);
    }
  }
  close(command);
  if (pid != "") {
    command = "exec tr '\\000\\n' '  ' 2>/dev/null </proc/" pid "/cmdline";
    command | getline running;
    close(command);
  }
  sub(/^[a-z]+: master process (v[0-9.]+ #[0-9]+ \[)?/, "", running); sub(/\] *$/, "", running);
  # The process is hidden if /proc is mounted with hidepid.
  if (!findArguments(running, programs)) findArguments(expand(started), programs);
}

function findArguments(text, programs,   at) {
  splitWords(text);
  for (at = 1; at <= count; at++) {
    if (executable != "") argument[++arguments] = word[at];
    else if (baseName(word[at]) ~ programs) executable = word[at];
  }
  return executable != "";
}

# Replaces $NAME and ${NAME} as a shell does.
function expand(text,   done, name) {
  while (match(text, /[$]([{][A-Za-z0-9_]+[}]|[A-Za-z0-9_]+)/)) {
    done = done substr(text, 1, RSTART - 1); name = substr(text, RSTART, RLENGTH); text = substr(text, RSTART + RLENGTH);
    gsub(/[${}]/, "", name);
    if (name in variable) done = done variable[name];
  }
  return done text;
}

# Returns the value of the option at this position, written as "-c VALUE" or "-cVALUE"; "" for any other argument.
function optionAt(at, name) {
  if (argument[at] == name) return argument[at + 1];
  return index(argument[at], name) == 1 ? substr(argument[at], length(name) + 1) : "";
}

function option(name, otherwise,   at) {
  for (at = arguments; at >= 1; at--) if (optionAt(at, name) != "") return optionAt(at, name);
  return otherwise;
}

# Returns the texts in the server's executable that match the pattern. They give the paths that it was compiled with.
function compiled(pattern,   command, entry, text) {
  if (executable !~ /^\// || list(executable) !~ /^(file|large) /) return "";
  command = "exec grep -a -o -E -e " shellQuote(pattern) " " shellQuote(executable) " 2>/dev/null";
  while ((command | getline entry) > 0) text = text " " entry;
  close(command);
  return text;
}

# Returns the value that follows "name" in the result of compiled().
function setting(text, name, otherwise) {
  if (!match(text, name "[^ \"']+")) return otherwise;
  text = substr(text, RSTART, RLENGTH); sub(/^[^=]*="?/, "", text);
  return text;
}

BEGIN {
  print "\nplasmatop:configuration";
  # srand() takes the time as its seed, and returns the seed before it.
  srand(); startSeconds = srand();
  start();
  exit;
}

END {
  if (!mayMissChange) for (stamp in stamps) print "stamp" field(stamp);
  print "plasmatop:end";
}
