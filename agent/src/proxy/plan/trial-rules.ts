import { field, has, isSet } from './rule-terms.ts';

/*
 * A browser keeps a random lot in a cookie, and reaches the canary while its lot is below the share. A rising share
 * therefore never sends it back, and all proxies agree without any shared state.
 */

const COOKIE = 'skep_canary';
const LOTS = 10_000;

const cookie = `${COOKIE}=%[var(txn.drawn)]; Path=/; HttpOnly; SameSite=Lax`;

/** They follow the rules that set `txn.flags`. */
export const TRIAL_RULES: readonly string[] = [
  `http-request set-var(txn.lot) req.cook_val(${COOKIE}) if ${has('split')} { req.cook(${COOKIE}) -m reg '^[0-9]{1,4}$' }`,
  `http-request set-var(txn.drawn) rand(${String(LOTS)}) if ${has('split')} !${isSet('lot')}`,
  `http-request set-var(txn.lot) var(txn.drawn) if ${isSet('drawn')}`,
  `http-request set-var(txn.share) ${field('weight')},mul(${String(LOTS / 100)}) if ${has('split')}`,
  `http-response add-header set-cookie "${cookie}; Secure" if ${isSet('drawn')} secure`,
  `http-response add-header set-cookie "${cookie}" if ${isSet('drawn')} !secure`,
];

export const TRIAL_BACKEND_RULE = `use_backend %[${field('trial')}] if { var(txn.lot),sub(txn.share) lt 0 }`;
