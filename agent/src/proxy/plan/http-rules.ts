import { PROXY_KEY_HEADER, type WireProxy } from '@skep/wire';

import { middlewareRules } from './middleware-rules.ts';
import { IS_CONTAINER, callerRules } from './project-access.ts';
import {
  LOOKUP,
  PASSWORD_RULE,
  WILDCARD_HOST,
  allowRules,
  field,
  has,
  isSet,
  respond,
} from './rule-terms.ts';
import { TRIAL_BACKEND_RULE, TRIAL_RULES } from './trial-rules.ts';

export { MAP_FILE, WILDCARD_HOST, allowRules, field } from './rule-terms.ts';

/* The rules that interpret the route map. They are the same for all routes, and their order matters. */

const OTHER_PROJECT =
  'this domain belongs to another project; its service must list yours in skep.network.allow-projects';

/** Returns the routing rules of the HTTP frontend. They follow `forwardedRules`, which sets `src` and `secure`. */
export function frontendRules(settings: WireProxy, hasProjects: boolean): string[] {
  return [
    ...lookupRules(hasProjects),
    ...acmeRules(),
    `${respond(404, 'no service has this domain')} unless ${isSet('route')}`,
    ...(hasProjects ? callerRules('http-request', respond(403, OTHER_PROJECT)) : []),
    ...redirectRules(settings),
    ...guardRules(),
    ...rewriteRules(),
    ...TRIAL_RULES,
    ...middlewareRules(settings),
    TRIAL_BACKEND_RULE,
    `use_backend %[${field('backend')}]`,
  ];
}

/** The rules of each HTTP backend. */
export const BACKEND_RULES: readonly string[] = [
  '.if feature(LUA)',
  `http-request lua.hold if ${isSet('hold')} { nbsrv eq 0 }`,
  '.endif',
  `http-request set-timeout server var(txn.timeout) if ${isSet('timeout')}`,
  'http-request disable-l7-retry unless { method GET HEAD OPTIONS PUT DELETE }',
  `use-server %[var(txn.task)] if ${isSet('task')}`,
];

/**
 * Finds the route. The path is matched as an application may read it: decoded, in lower case, and without repeated
 * slashes or parameters. Otherwise another spelling would get past a route's allow list or password.
 */
function lookupRules(hasProjects: boolean): string[] {
  const outside = hasProjects ? ` !${IS_CONTAINER}` : '';
  const exact = `http-request set-var(txn.route) var(txn.host),concat(,txn.path,/),${LOOKUP} if { var(txn.host) -m len 1: }`;
  return [
    'http-request set-var(txn.host) req.fhdr(host),field(1,:/),lower,rtrim(.)',
    'http-request set-var(txn.path) path,lower',
    String.raw`acl unusual var(txn.path) -m sub % ; \\ // /.`,
    `${exact} !unusual`,
    'http-request set-log-level silent',
    // The fast path: most routes have no option, so their requests skip all further rules.
    `http-request allow if secure { ${field('flags')} -m str https }${outside} || { ${field('flags')} -m str none }${outside}`,
    'http-request set-var(txn.unusual) bool(1) if unusual',
    String.raw`http-request set-var(txn.path) "path,url_dec,lower,regsub(';[^/]*','',g),regsub('[/\\\\]+','/',g)" if ${isSet('unusual')}`,
    `${respond(400, 'the path is not validly encoded')} if ${isSet('unusual')} !{ path,url_dec -m found } || { path_sub %00 }`,
    `${exact} ${isSet('unusual')}`,
    ...dotSegmentRules(),
    `http-request set-var(txn.route) ${WILDCARD_HOST},concat(,txn.path,/),${LOOKUP} unless ${isSet('route')}`,
    `http-request set-var(txn.flags) ${field('flags')}`,
    `http-request set-log-level err if ${has('log')}`,
    `http-request set-var(txn.logged) path if ${has('log')}`,
  ];
}

/** A dot segment that only an encoded slash reveals, as in `/files/.%2Fsrc`, is data unless a route depends on the path. */
function dotSegmentRules(): string[] {
  const hasPaths = (host: string): string => `${host},regsub(^,/paths/),concat(/),${LOOKUP} -m found`;
  const reject = String.raw`${respond(400, 'the path has a dot segment')} if ${isSet('unusual')} { var(txn.path) -m reg '/\.\.?(/|$)' }`;
  return [
    String.raw`acl ambiguous path_reg -i '[/\\](\.|%2e){1,2}([/\\;]|$)'`,
    `acl ambiguous ${hasPaths('var(txn.host)')}`,
    `acl ambiguous ${hasPaths(WILDCARD_HOST)}`,
    `${reject} ambiguous`,
  ];
}

/** Responds to every HTTP-01 token without knowing the order. Only the holder of the account key can use the response. */
function acmeRules(): string[] {
  const isChallenge = String.raw`{ path_beg /.well-known/acme-challenge/ } { path_reg '^/[^/]+/[^/]+/[\w-]{1,256}$' }`;
  return [
    `http-request set-var(txn.thumbprint) str(/acme/),concat(,txn.host,/),${LOOKUP} if ${isChallenge}`,
    `http-request return status 200 content-type text/plain lf-string %[path,field(4,/)].%[var(txn.thumbprint)] if ${isSet('thumbprint')}`,
  ];
}

/** A redirect names the proxy's port only if the request had a port. Otherwise a router forwards the standard ones. */
function redirectRules({ httpPort, httpsPort }: WireProxy): string[] {
  const redirect = (scheme: string, target: string, condition: string): string[] => {
    const [port, standard] = scheme === 'https' ? [httpsPort, 443] : [httpPort, 80];
    const rule = (suffix: string): string =>
      `http-request redirect code 308 location ${scheme}://${target.replace('{port}', suffix)}%[pathq] if ${condition}`;
    return [
      ...(port === standard ? [] : [`${rule(`:${String(port)}`)} { req.fhdr(host) -m sub : }`]),
      rule(''),
    ];
  };
  const other = `%[${field('redirect')}]{port}%[${field('prefix')}]`;
  return [
    ...redirect('https', '%[var(txn.host)]{port}', `!secure ${has('https')}`),
    ...redirect('https', other, `${has('redirect')} !${has('plain')}`),
    ...redirect('http', other, has('redirect')),
  ];
}

function guardRules(): string[] {
  const hasLength = '{ req.hdr(content-length) -m found }';
  return [
    `http-request set-var(txn.client) src,hex if ${has('allow')}`,
    ...allowRules('http-request', respond(403, 'your address is not allowed')),
    `http-request set-var(txn.users) ${field('users')} if ${has('auth')}`,
    `http-request set-var(txn.user) "req.fhdr(authorization),word(2,' '),b64dec,sha2(256),hex" if ${has('auth')}`,
    // With middleware, the rate limit and CORS preflights come first.
    `${PASSWORD_RULE} !${has('middleware')}`,
    `http-request set-var(txn.limit) ${field('maxBody')},add(0) if ${has('limit')}`,
    `${respond(413, 'the request body is too large')} if ${isSet('limit')} { req.hdr_val(content-length),sub(txn.limit) gt 0 }`,
    // HAProxy cannot count a streamed body. In HTTP/2, only its first byte shows that there is one.
    `http-request wait-for-body time 10s at-least 1 if ${isSet('limit')} !${hasLength}`,
    `${respond(411, 'this route limits the body size, so the request needs a Content-Length')} if ${isSet('limit')} !${hasLength} { req.body_len gt 0 }`,
  ];
}

/** A pattern cannot contain a variable, so the rules put the variable before the text and match a back reference. */
function rewriteRules(): string[] {
  const cookie = `%[${field('cookie')}]=%[srv_name]; Path=/; HttpOnly; SameSite=Lax`;
  const isPageAtPrefix = `METH_GET { ${field('prefix')},lower,strcmp(txn.path) eq 0 } !${isSet('unusual')} { req.fhdr(accept) -m beg text/html }`;
  const isNewTask = `${has('sticky')} { srv_name -m found } !{ srv_name,strcmp(txn.task) eq 0 }`;
  return [
    `http-request set-var(txn.timeout) ${field('timeout')},add(0) if ${has('timeout')}`,
    `http-request set-var(txn.hold) ${field('hold')} if ${has('hold')}`,
    `http-request set-header ${PROXY_KEY_HEADER} %[${field('key')}] if ${has('console')}`,
    `http-request set-var(txn.unstripped) path if ${has('strip')}`,
    // Relative links need the final slash. Other clients than browsers may not follow a redirect.
    `http-request redirect code 307 location %[path]/%[query,regsub(^,?)] if ${has('strip')} ${isPageAtPrefix}`,
    `http-request add-header x-forwarded-prefix %[${field('prefix')}] if ${has('strip')}`,
    String.raw`http-request set-path "%[${field('prefix')},concat(' ',txn.unstripped),regsub('^(\\S+) (\\1/?|/)','/',i)]" if ${has('strip')}`,
    `http-request set-var(txn.text) req.fhdr(cookie) if ${has('sticky')}`,
    String.raw`http-request set-var(txn.task) "${field('cookie')},concat(' ',txn.text),regsub('^(\\S+) .*?\\b\\1=(\\w+).*','\\2')" if ${has('sticky')}`,
    `http-response allow unless ${isSet('flags')}`,
    `http-response add-header set-cookie "${cookie}; Secure" if ${isNewTask} secure`,
    `http-response add-header set-cookie "${cookie}" if ${isNewTask} !secure`,
  ];
}
