# The syntax of Apache. See configuration.awk. Variables, conditions and macros are resolved here, because they decide
# which files are included, and because the value of a variable may be a secret. Names are printed in lower case.

function start(   built, main, at) {
  readUnit("^(apache2|httpd|httpd[.-](prefork|worker|event)|apache2?ctl)$");
  built = compiled("-D (HTTPD_ROOT|SERVER_CONFIG_FILE)=\"[^\"]*\"");
  root = option("-d", setting(built, "HTTPD_ROOT=\"", ""));
  main = option("-f", setting(built, "SERVER_CONFIG_FILE=\"", ""));
  if (main == "" && root != "") main = firstExisting(root "/conf/httpd.conf " root "/apache2.conf");
  # Debian runs further instances as apache2@NAME.service.
  if (main == "" && "APACHE_CONFDIR" in variable) main = variable["APACHE_CONFDIR"] "/apache2.conf";
  if (main == "")
    main = firstExisting("/etc/apache2/apache2.conf /etc/httpd/conf/httpd.conf /etc/apache2/httpd.conf /etc/httpd/httpd.conf");
  if (root == "") { root = folderOf(absolute(main, "")); sub(/\/conf$/, "", root); }
  root = absolute(root, ""); main = absolute(main, root);
  for (at = 1; at <= arguments; at++) isDefined[optionAt(at, "-D")] = 1;
  readEnvvars(folderOf(main));
  print "main" field(main);
  readFiles(main);
}

# Debian's apachectl takes variables such as APACHE_LOG_DIR from a shell script. Only its plain exports are understood.
function readEnvvars(folder,   path, name) {
  path = folder "/envvars";
  if (!isFile(path)) return;
  variable["SUFFIX"] = folder ~ /^\/etc\/apache2-/ ? substr(folder, 13) : "";
  while (nextLine(path)) {
    if (!sub(/^[ \t]*export[ \t]+/, "", line) || !match(line, /^[A-Za-z0-9_]+=/)) continue;
    name = substr(line, 1, RLENGTH - 1);
    splitWords(substr(line, RLENGTH + 1));
    variable[name] = expand(word[1]);
  }
  close(path);
}

# Apache leaves an unknown variable as it is.
function substitute(text,   done, name) {
  while (match(text, /[$][{][^}]+[}]/)) {
    name = substr(text, RSTART + 2, RLENGTH - 3);
    done = done substr(text, 1, RSTART - 1) (name in variable ? variable[name] : "${" name "}");
    text = substr(text, RSTART + RLENGTH);
    if (length(done) > 65536) return "";
  }
  return done text;
}

# Reduces ssl_module and mod_ssl.c to "ssl", and mpm_event_module and event.c to "event".
function moduleName(text) { sub(/^(mod|mpm)_/, "", text); sub(/(_module|[.]c|[.]cpp)$/, "", text); return text; }

# A module that is not loaded may be compiled in. That is assumed for the usual ones, and for all if none is loaded.
function hasModule(name) {
  if (name in isLoaded || name ~ /^(core|so|http|http_core|log_config|logio|version|unixd|watchdog)$/) return 1;
  return !hasLoadedModules && name !~ /^(winnt|netware)$/;
}

# Compares with a late release of 2.4. A regular expression is assumed to match.
function hasVersion(operator, version,   part, difference) {
  if (version !~ /^[0-9]/) return 1;
  split(version, part, ".");
  difference = 2004099 - (part[1] * 1000000 + part[2] * 1000 + part[3]);
  return operator ~ />/ && difference > 0 || operator ~ /</ && difference < 0 || operator ~ /=/ && difference == 0;
}

# Whether the content of a section applies. Conditions that cannot be decided, such as IfDirective, count as met.
function applies(name,   subject, isNegated, isMet) {
  if (name !~ /^if(module|define|version|file|directive|section)$/) return 1;
  subject = word[2]; isNegated = sub(/^!/, "", subject); isMet = 1;
  if (name == "ifmodule") isMet = hasModule(moduleName(subject));
  if (name == "ifdefine") isMet = subject in isDefined;
  if (name == "ifversion") isMet = hasVersion(count > 2 ? subject : "=", word[count]);
  if (name == "iffile") isMet = list(absolute(subject, root)) !~ /^missing /;
  return isNegated ? !isMet : isMet;
}

function openSection(name,   at, record) {
  section[++depth] = name;
  if (hiddenFrom) return;
  if (name == "macro") {
    macro = tolower(word[2]); macroBody[macro] = macroParameters[macro] = "";
    for (at = 3; at <= count; at++) macroParameters[macro] = macroParameters[macro] " " word[at];
  }
  if (name == "macro" || !applies(name)) hiddenFrom = depth;
  if (name != "virtualhost") return;
  for (at = 2; at <= count; at++) record = record field(address(word[at]));
  print "{" field(name) record;
}

function closeSection() {
  if (!hiddenFrom && section[depth] == "virtualhost") print "}";
  if (hiddenFrom == depth--) { hiddenFrom = 0; macro = ""; }
}

# Replaces the parameters of a macro with the arguments of the current Use directive. The longest name wins.
function macroText(name,   parameter, parameters, text, done, at, form, best, bestLength) {
  parameters = split(macroParameters[name], parameter, " "); text = macroBody[name];
  while (match(text, /[$%@]/) && length(done) < 1000000) {
    done = done substr(text, 1, RSTART - 1); text = substr(text, RSTART); best = bestLength = 0;
    for (at = 1; at <= parameters; at++) {
      form = substr(text, 2, 1) == "{" && parameter[at] !~ /[{]/ ? "${" substr(parameter[at], 2) "}" : parameter[at];
      if (substr(text, 1, length(form)) == form && length(form) > bestLength) { best = at; bestLength = length(form); }
    }
    done = done (best ? word[best + 2] : substr(text, 1, 1)); text = substr(text, best ? bestLength + 1 : 2);
  }
  return done text;
}

function useMacro(path,   name, entry, entries, at) {
  name = tolower(word[2]);
  if (!(name in macroBody)) return;
  if (name in isInUse) { problem("syntax", path); return; }
  isInUse[name] = 1; entries = split(macroText(name), entry, "\n");
  for (at = 1; at < entries; at++) {
    if (++linesRead > 1000000) stop(path);
    statement(entry[at], path, 0);
  }
  delete isInUse[name];
}

# Returns an absolute path, or "|PROGRAM FILE" for a pipe. The other arguments of a program may be credentials.
function logTarget(text,   program, valued, at, file) {
  if (text ~ /^syslog(:|$)/) return "|logger";
  if (!sub(/^[|][|$]?/, "", text)) return text ~ /^[$]/ ? text : absolute(text, root);
  sub(/[|;>].*/, "", text); splitWords(text);
  for (at = 1; at < count && (word[at] ~ /=/ || baseName(word[at]) ~ /^(exec|env)$/); at++) continue;
  program = baseName(word[at]);
  if (program == "logger" && fields(at, "^(-n|--server)") != "") return "|remote-logger";
  if (program !~ /^(rotatelogs2?|cronolog|tee)$/) return "|" (program ~ /^[A-Za-z0-9_.-]+$/ ? program : "");
  valued = program == "cronolog" ? "^(-[HSPlpdsz]|--(hardlink|symlink|prev-symlink|link|period|delay))$" : "^-[Lpn]$";
  for (at++; at <= count && file == ""; at++) {
    if (word[at] !~ /^-/) file = word[at] ~ /^[$]/ ? word[at] : absolute(word[at], root);
    else if (program != "tee" && word[at] ~ valued) at++;
  }
  return "|" program " " file;
}

# The allow-list of directives.
function directive(name, path,   options) {
  if (name ~ /^include(optional)?$/) readFiles(absolute(word[2], root), name != "include" || word[2] ~ /[*?[]/, "*");
  else if (name == "serverroot") root = absolute(word[2], "");
  else if (name == "define") { isDefined[word[2]] = 1; if (count > 2) variable[word[2]] = word[3]; }
  else if (name == "undefine") { delete isDefined[word[2]]; delete variable[word[2]]; }
  else if (name == "loadmodule") hasLoadedModules = isLoaded[moduleName(word[2])] = 1;
  else if (name == "use") useMacro(path);
  else if (name == "logformat") print name field(word[2]) (count > 2 ? field(word[3]) : "");
  else if (name ~ /^(customlog|globallog|transferlog|errorlog)$/) {
    options = name ~ /^(custom|global)/ ? field(word[3]) (word[4] ~ /^(env|expr)=/ ? field("if") : "") : "";
    print name field(logTarget(word[2])) options;
  }
  else if (name ~ /^(bufferedlogs|sslengine|gnutlsenable|remoteipproxyprotocol)$/) print name fields(2, "^[Oo]([Nn]|[Ff][Ff])$");
  else if (name == "listen") print name field(address(word[2])) fields(3, "^https?$");
  else if (name == "servername") print name field(address(word[2]));
  else if (name == "serveralias") print name fields(2, "^[A-Za-z0-9*?_.:-]+$");
  else if (name ~ /^redirect(permanent)?$/ && fields(2, "^/$") != "") print "redirect";
  else if (name ~ /^(proxypass|proxypassmatch|balancermember|sethandler)$/) printUpstream(2);
  else if (name == "rewriterule" && word[4] ~ /[[,](P|proxy)(,|\])/) printUpstream(3);
}

function printUpstream(at) {
  for (; at <= 3; at++) if (word[at] ~ /^(proxy:)?(unix:|[a-z0-9]+:\/\/)/) print "pass" field(address(word[at]));
}

# Handles one line. Returns 0 if it closes a section that is not open. "base" is the depth at which the file began.
function statement(text, path, base,   name) {
  sub(/^[ \t]+/, "", text);
  if (text == "" || text ~ /^#/) return 1;
  name = tolower(text); sub(/[ \t>].*/, "", name);
  if (macro != "" && (name != "</macro" || depth > hiddenFrom)) macroBody[macro] = macroBody[macro] text "\n";
  if (name ~ /^<\//) {
    if (depth == base || section[depth] != substr(name, 3)) return 0;
    closeSection();
  } else if (name ~ /^</) {
    sub(/>[^>]*$/, "", text); splitWords(substitute(text)); openSection(substr(name, 2));
  } else if (!hiddenFrom) {
    splitWords(substitute(text)); directive(tolower(word[1]), path);
  }
  return 1;
}

function parse(path,   base, text, isMalformed) {
  base = depth + 0;
  while (!isMalformed && nextLine(path)) {
    text = text line;
    if (length(text) > 65536) isMalformed = 1;
    else if (!sub(/\\$/, "", text)) { isMalformed = !statement(text, path, base); text = ""; }
  }
  # Apache lets the end of a file close a condition that is met, but no other section.
  while (depth > base) { if (hiddenFrom || section[depth] !~ /^if/) isMalformed = 1; closeSection(); }
  if (isMalformed) problem("syntax", path);
}
