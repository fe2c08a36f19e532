/**
 * Lists the words that follow "password" or "token" in a sentence, or that begin an error. A word that is missing here
 * is masked in such a place, so a gap costs one word of a line, and never a secret.
 */

const GRAMMAR = `a about after against already also an and any are as at be because been before but by can
  cannot could did do does during each either even for from had has have here if in instead into is it its may
  might must neither never no nor not now of on once only or our over per shall should since so still such
  than that the their then there these they this through to too under unless until up upon via was we were
  when where which while will with within without would yet you your`;

const STATES = `absent accepted active bad blank broken busy changed changes contains correct degraded denied
  disabled down empty enabled exceeded exceeds exists expired expires fail failed failing fails false found
  given healthy hidden illegal incorrect insufficient invalid locked long lost malformed masked match matches
  mismatch missing needed needs nil none null off ok old optional present provided redacted refused rejected
  required requires reset revoked set short stale success successful supplied timed timeout true unable
  unauthorized unavailable undefined unexpected unhealthy unknown unreachable unset unsupported valid weak
  wrong yes`;

const NOUNS = `access account agent aging algorithm argument attempt attempts attribute auth authentication
  backend cache change check column complexity data database db encryption endpoint entry expiry field file
  flag format hash hashes header history id input key length lifetime list login lookup manager method mode
  module name option packet pair parameter path plugin pointer policy prompt quality query recovery request
  requests response rotation rules scheme server service size store strength string support sync table token
  type update user validation value verification`;

const ERROR_BEGINNINGS = `call certificate client code command connect connection context couldn deadline dial
  didn doesn don eof error errors exit failure fatal forbidden get http https internal io isn network open
  operation parse permission post put read rpc signature ssl stat status syntax system tls warning wasn won
  write`;

const WORDS: ReadonlySet<string> = new Set(
  [GRAMMAR, STATES, NOUNS, ERROR_BEGINNINGS].join(' ').split(/\s+/u),
);

export const isOrdinaryWord = (word: string): boolean => WORDS.has(word.toLowerCase());
