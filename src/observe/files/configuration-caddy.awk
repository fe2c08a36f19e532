# The syntax of a Caddyfile. See configuration.awk. Only the addresses of sites and of upstreams are printed.

function start(   main) {
  readUnit("^caddy$");
  main = option("--config", "/etc/caddy/Caddyfile"); sub(/^=/, "", main); main = absolute(main, "");
  print "main" field(main);
  if (main ~ /[.]json$/) problem("syntax", main);
  else readFiles(main);
}

# Splits a line without its comment. The lines of a heredoc, or of a text in backticks, give no words.
function splitLine(   at) {
  if (textEnd != "") {
    if (index(line, textEnd)) textEnd = "";
    line = "";
  }
  gsub(/`[^`]*`/, "text", line);
  splitWords(line);
  for (at = 1; at <= count; at++) {
    if (word[at] ~ /^`/) textEnd = "`";
    if (word[at] ~ /^[#`]/) count = at - 1;
  }
  if (count > 0 && word[count] ~ /^<<[A-Za-z0-9_-]+$/) textEnd = substr(word[count], 3);
}

# Matchers, and words without a dot or a colon, are not printed.
function printAddresses(name, at,   part, parts, partAt) {
  for (; at <= count; at++) {
    parts = split(word[at], part, ",");
    for (partAt = 1; partAt <= parts; partAt++)
      if (part[partAt] !~ /^[\/@]/ && address(part[partAt]) ~ /[.:]/) print name field(address(part[partAt]));
  }
}

# The allow-list. A file with a single site needs no braces, and its directives then follow the addresses.
function statement(path) {
  if (word[1] == "import") {
    if (!(("(" word[2] ")") in isSnippet)) readFiles(absolute(word[2], folderOf(path)), word[2] ~ /[*?[]/);
  }
  else if (word[1] ~ /^(reverse_proxy|php_fastcgi|to)$/) printAddresses("pass", 2);
  else if (depth > 0 || hasSingleSite) return;
  else if (word[1] ~ /^[(]/) isSnippet[word[1]] = 1;
  else if (word[1] != "{") {
    if (!isContinued) print "site";
    printAddresses("address", 1);
    isContinued = word[count] ~ /,$/;
    hasSingleSite = !isContinued && word[count] != "{";
  }
}

function parse(path,   base, opens) {
  base = depth + 0;
  while (nextLine(path)) {
    splitLine();
    if (count == 0) continue;
    if (word[1] == "}") { if (depth > base) depth--; else problem("syntax", path); continue; }
    opens = word[count] == "{";
    statement(path);
    depth += opens;
  }
  if (depth > base) problem("syntax", path);
  depth = base; textEnd = "";
}
