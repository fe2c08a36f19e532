# The syntax of nginx, OpenResty and Angie. See configuration.awk. Escapes such as \t are left in the words.

function start(   built, isBuildKnown, name, prefix, main) {
  readUnit("^(nginx|nginx-debug|openresty|angie|angie-debug|angie-nodebug)$");
  built = compiled("configure arguments:[ -~]*");
  isBuildKnown = built != "";
  if (!isBuildKnown) {
    name = baseName(executable) ~ /^angie/ ? "angie" : "nginx";
    built = " --prefix=/usr/share/" name " --conf-path=/etc/" name "/" name ".conf";
    built = built " --http-log-path=/var/log/" name "/access.log --error-log-path=/var/log/" name "/error.log";
    if (baseName(executable) == "openresty") built = " --prefix=/usr/local/openresty/nginx";
  }
  prefix = absolute(option("-p", setting(built, " --prefix=", "/usr/local/nginx")), "");
  main = absolute(option("-c", setting(built, " --conf-path=", "conf/nginx.conf")), prefix);
  includeFolder = folderOf(main);
  print "main" field(main);
  print "prefix" field(prefix);
  print "default_access_log" field(setting(built, " --http-log-path=", "logs/access.log"));
  print "default_error_log" field(setting(built, " --error-log-path=", "logs/error.log"));
  print "default_user" field(setting(built, " --user=", isBuildKnown ? "nobody" : ""));
  readFiles(main);
}

# The allow-list of directives.
function directive(   name) {
  name = word[1];
  if (name == "include") readFiles(absolute(word[2], includeFolder), word[2] ~ /[*?[]/);
  else if (name == "user") print name field(word[2]);
  else if (name == "log_format") print name fields(2, "^");
  else if (name == "access_log") print name field(logTarget(word[2])) logOptions();
  else if (name == "error_log") print name field(logTarget(word[2]));
  else if (name == "listen") print name field(address(word[2])) fields(3, "^(ssl|quic|udp|proxy_protocol)$");
  else if (name == "server_name") print name fields(2, "^[A-Za-z0-9*_-]*[.][A-Za-z0-9*_.-]+$|^localhost$");
  else if (name == "ssl") print name fields(2, "^on$");
  else if (name == "resolver") print name;
  else if (name == "server") print name field(address(word[2])) fields(3, "^(backup|down|max_fails=[0-9]+|fail_timeout=[0-9a-z]+)$");
  else if (name ~ /^(proxy|fastcgi|uwsgi|scgi|grpc|memcached)_pass$/) print "pass" field(address(word[2]));
  else if (name == "hash" && word[2] !~ /^[$]((binary_|realip_)?remote_addr|proxy_protocol_addr|http_x_(forwarded_for|real_ip))([$]remote_port)?$/) print "hash_by_key";
  else if (name == "return" || name == "stub_status") print name;
  else if (name == "rewrite" && word[2] ~ /^\^?\/?\(?([.][*])?\)?[$]?$/ && redirects()) print "return";
}

function redirects() { return word[4] ~ /^(permanent|redirect)$/ || word[3] ~ /^(https?|[$]scheme):/; }

# The tag of a syslog target may be the token of a log service.
function logTarget(text) {
  if (text !~ /^syslog:/) return text;
  return match(text, /server=[^,]*/) ? "syslog:" address(substr(text, RSTART + 7, RLENGTH - 7)) : "syslog:";
}

function logOptions() {
  if (count < 3) return "";
  return field(word[3]) fields(4, "^(buffer=|flush=|gzip)") (fields(4, "^if=") == "" ? "" : field("if"));
}

# The content of any other block is hidden. A map, for example, may have a key that is named like a directive.
function openBlock(   name) {
  name = word[1]; depth++;
  if (hiddenFrom) return;
  if (name == "upstream") print "{" field(name) field(word[2]);
  else if (name == "location") print "{" field(name) (word[2] == "=" ? "" : fields(2, "^/$"));
  else if (name ~ /^(http|stream|server|if|limit_except)$/) print "{" field(name);
  else hiddenFrom = depth;
}

function closeBlock() {
  if (!hiddenFrom) print "}";
  if (hiddenFrom == depth--) hiddenFrom = 0;
}

# Skips a piece of Lua code, in which quotes and comments follow other rules. "luaDepth" counts the open braces.
function skipLua(   found) {
  if (luaEnd != "") {
    found = index(rest, luaEnd);
    rest = found ? substr(rest, found + length(luaEnd)) : "";
    if (found) luaEnd = "";
    return;
  }
  if (!match(rest, /(--)?\[=*\[|--|["'{}]/)) { rest = ""; return; }
  found = substr(rest, RSTART, RLENGTH); rest = substr(rest, RSTART + RLENGTH);
  if (found == "--") rest = "";
  else if (found == "{") luaDepth++;
  else if (found == "}") luaDepth--;
  else if (found ~ /["']/) { takeQuoted(found); token = ""; }
  else { luaEnd = found; sub(/^--/, "", luaEnd); gsub(/\[/, "]", luaEnd); }
}

function clearWords() { split("", word); count = 0; }

# Handles ";", "{" or "}". Returns 0 if the file is malformed here. "base" is the depth at which the file began.
function punctuation(mark, base,   saved) {
  if (mark == "}") {
    if (count > 0 || depth == base) return 0;
    closeBlock();
  } else if (mark == "{") {
    if (word[1] ~ /_by_lua_block$/) luaDepth = 1;
    else openBlock();
  } else if (!hiddenFrom) {
    saved = rest; directive(); rest = saved;
  }
  clearWords();
  return 1;
}

function parse(path,   base, quote, first, isMalformed) {
  base = depth + 0; clearWords();
  while (!isMalformed && nextLine(path)) {
    rest = line "\n";
    while (rest != "" && !isMalformed) {
      if (luaDepth) { skipLua(); continue; }
      if (quote != "") {
        if (takeQuoted(quote)) { word[++count] = token; quote = ""; }
        else if (length(token) > 65536) isMalformed = 1;
        continue;
      }
      if (!match(rest, /[^ \t\r\n]/)) break;
      first = substr(rest, RSTART, 1);
      if (first == "#") break;
      rest = substr(rest, RSTART + 1);
      if (first ~ /[;{}]/) isMalformed = !punctuation(first, base);
      else if (first ~ /["']/) { quote = first; token = ""; }
      else {
        # A brace ends a word, except in ${name}.
        rest = first rest;
        match(rest, /^([^ \t\r\n;{$\\]|\\.|[$][{]?)+/);
        word[++count] = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1);
      }
    }
  }
  if (isMalformed || quote != "" || count > 0 || luaDepth || depth > base) problem("syntax", path);
  while (depth > base) closeBlock();
  clearWords(); luaDepth = 0; luaEnd = "";
}
