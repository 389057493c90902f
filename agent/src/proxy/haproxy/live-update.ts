import { isDeepStrictEqual } from 'node:util';

import { pemOf } from '../plan/certificate-list.ts';
import { CERTIFICATE_LIST_FILE } from '../plan/haproxy-config.ts';
import { MAP_FILE } from '../plan/http-rules.ts';
import type { PlannedProxy, ProxyPlan } from '../plan/proxy-plan.ts';
import type { LostServers } from './lost-servers.ts';
import { certificateFile } from './proxy-files.ts';
import type { RuntimeApi } from './runtime-api.ts';

/** A command with its payload must fit into HAProxy's buffer of 16 KiB. */
const PAYLOAD_BYTES_MAX = 12_000;
const NO_OUTPUT = /^$/;
/** HAProxy 2.4 needs this to add and delete servers. */
const EXPERIMENTAL = 'experimental-mode on;';

/** Returns the server definitions by `backend/server`. */
function serversOf({ servers }: ProxyPlan): Map<string, string> {
  return new Map(
    Object.entries(servers).flatMap(([backend, each]) =>
      Object.entries(each).map(([name, definition]) => [`${backend}/${name}`, definition]),
    ),
  );
}

const addressOf = (definition = ''): string => definition.replace(/:.*/, '');

/**
 * Changes a running HAProxy from one plan to the next, so that no connection is closed. A route gets its servers and
 * its certificate before its first request. Returns the servers that were disabled.
 * @throws SwarmError if HAProxy rejects a step. Its state is then unknown, and it needs a reload.
 */
export async function updateLive(
  api: RuntimeApi,
  before: ProxyPlan,
  { plan, lists, bundles, lostAddresses }: PlannedProxy,
  lost: LostServers,
): Promise<string[]> {
  const [had, wanted] = [serversOf(before), serversOf(plan)];
  for (const [server, definition] of wanted) {
    if (had.get(server) !== definition) {
      lost.delete(server);
      // A server that is still being drained exists already. One whose definition has changed needs the reload.
      const added = had.has(server) ? /^New server/ : /^New server|^Already exists/;
      await api.expect(added, `${EXPERIMENTAL} add server ${server} ${definition}`);
      await api.expect(NO_OUTPUT, `enable server ${server}`);
      if (definition.includes(' check ')) {
        await api.expect(NO_OUTPUT, `enable health ${server}`);
      }
    }
  }
  for (const [host, bundle] of bundles) {
    if (!Object.hasOwn(before.certificates, host)) {
      await addCertificate(api, host, pemOf(bundle));
    } else if (before.certificates[host] !== plan.certificates[host]) {
      await setCertificate(api, host, pemOf(bundle));
    }
  }
  if (!isDeepStrictEqual(before.map, plan.map)) {
    await replaceMap(api, [...plan.map, ...lists.lines()]);
  }
  const removed = [...had.keys()].filter((server) => !wanted.has(server));
  for (const server of removed) {
    await api.expect(NO_OUTPUT, `disable server ${server}`);
    if (lostAddresses.has(addressOf(had.get(server)))) {
      lost.add(server);
    }
  }
  for (const host of Object.keys(before.certificates).filter((each) => !bundles.has(each))) {
    await api.expect(/deleted/, `del ssl crt-list ${CERTIFICATE_LIST_FILE} ${certificateFile(host)}`);
    await api.expect(/deleted/, `del ssl cert ${certificateFile(host)}`);
  }
  return removed;
}

/** Takes stopping tasks out of a worker that is about to be replaced, because a reload can take seconds. Never rejects. */
export async function disableRemovedServers(
  api: RuntimeApi,
  before: ProxyPlan,
  { plan, lostAddresses }: PlannedProxy,
  lost: LostServers,
): Promise<void> {
  const kept = new Set(Object.values(plan.servers).flatMap((servers) => Object.keys(servers)));
  for (const [server, definition] of serversOf(before)) {
    if (!kept.has(server.slice(server.indexOf('/') + 1))) {
      await api.send(`disable server ${server}`).catch(() => undefined);
      if (lostAddresses.has(addressOf(definition))) {
        lost.add(server);
      }
    }
  }
}

/** Deletes the disabled servers that are not in the plan again. Returns those that still have connections. */
export async function deleteServers(
  api: RuntimeApi,
  disabled: readonly string[],
  plan: ProxyPlan,
): Promise<string[]> {
  const isWanted = (server: string): boolean => {
    const [backend = '', name = ''] = server.split('/');
    return plan.servers[backend]?.[name] !== undefined;
  };
  const remaining: string[] = [];
  for (const server of disabled.filter((each) => !isWanted(each))) {
    if (/connections/.test(await api.send(`${EXPERIMENTAL} del server ${server}`))) {
      remaining.push(server);
    }
  }
  return remaining;
}

async function setCertificate(api: RuntimeApi, host: string, pem: string): Promise<void> {
  await api.expect(/^Transaction (created|updated)/, `set ssl cert ${certificateFile(host)}`, pem);
  await api.expect(/Success/, `commit ssl cert ${certificateFile(host)}`);
}

async function addCertificate(api: RuntimeApi, host: string, pem: string): Promise<void> {
  await api.expect(/^New empty certificate/, `new ssl cert ${certificateFile(host)}`);
  await setCertificate(api, host, pem);
  await api.expect(
    /Success/,
    `add ssl crt-list ${CERTIFICATE_LIST_FILE}`,
    `${certificateFile(host)} ${host}\n`,
  );
}

async function replaceMap(api: RuntimeApi, lines: readonly string[]): Promise<void> {
  const created = await api.expect(/^New version created: \d+$/, `prepare map ${MAP_FILE}`);
  const map = `@${created.replace(/\D/g, '')} ${MAP_FILE}`;
  let payload = '';
  for (const [index, line] of lines.entries()) {
    payload += `${line}\n`;
    // HAProxy drops an oversized payload without an error, and a line with a page is long.
    if (payload.length + (lines[index + 1]?.length ?? Infinity) > PAYLOAD_BYTES_MAX) {
      await api.expect(NO_OUTPUT, `add map ${map}`, payload);
      payload = '';
    }
  }
  await api.expect(NO_OUTPUT, `commit map ${map}`);
}
