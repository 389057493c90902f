import fc from 'fast-check';

import { KernelWriter, applyNft } from '../kernel/apply.ts';
import { runChecked } from '../kernel/checked-child.ts';
import { KernelCache } from '../kernel/kernel-cache.ts';
import { keyOf } from '../kernel/kernel-object.ts';
import { observeKernel } from '../kernel/observe.ts';
import { reconcile } from '../kernel/reconcile.ts';
import { ourTables, renderNftTable } from '../nft/render-nft.ts';
import { NftTables } from '../reconciler/nft-tables.ts';
import { plannerOfInputs } from './plan-networks.ts';
import { randomHistory } from './random-inputs.ts';

/**
 * Applies random changes to the kernel, and compares the result of each with what `ip` observes and what `nft` creates from
 * the complete plan. Run it in a separate network namespace. Prints the differences as JSON.
 */
const run = (command: string, ...args: string[]): Promise<string> => runChecked({ command, args });

/** Lists a table without its name, and in an order that does not depend on its history. */
async function listing(table: string): Promise<string[]> {
  const text = await run('nft', '-j', 'list', 'table', ...table.split(' '));
  const normalized = JSON.parse(text, (key, value: unknown) => {
    if (key === 'elem' && Array.isArray(value)) {
      return value.map((each) => JSON.stringify(each)).sort();
    }
    return key === 'handle' || key === 'table' ? undefined : value;
  }) as { nftables: object[] };
  return normalized.nftables.map((each) => JSON.stringify(each)).sort();
}

const writer = new KernelWriter();
let transactions = 0;
const tables = new NftTables('skep', {
  commit: async (messages) => {
    await writer.commit(messages);
    transactions += 1;
  },
});
const [plan, cache, differences] = [plannerOfInputs(), new KernelCache(new Map()), [] as string[]];
const histories = [1, 2].flatMap((seed) => fc.sample(randomHistory, { seed, numRuns: 5 }));
for (const [step, { cluster, ...rest }] of histories.flat().entries()) {
  // Encrypted networks and links need a tunnel.
  const peers = cluster?.peers.map(({ hasEncryptedLinks: _links, ...peer }) => peer) ?? [];
  const networks = cluster?.networks.map(({ driverOpts: _options, ...network }) => network) ?? [];
  // Most changes of the policy table need nft.
  const isolation = step < 24 ? cluster?.isolation : undefined;
  const input = {
    ...rest,
    host: { ...rest.host, hasFastPath: false },
    ...(cluster && { cluster: { ...cluster, networks, peers, isolation } }),
  };
  const planned = plan(input);
  for (const link of planned.kernel.values.values()) {
    if (link.kind === 'link' && link.type === 'veth' && !cache.objects.has(keyOf(link))) {
      await run('ip', 'link', 'add', link.name, 'type', 'veth');
      cache.record([{ ...link, isUp: false }]);
    }
  }
  const ops = cache.reconcile(planned.kernel.values, planned.kernel.takeChanges().keys());
  const failures = [...(await writer.apply(ops.additions)), ...(await writer.apply(ops.removals))];
  const left = reconcile(
    planned.kernel.values,
    (await observeKernel(input.naming, planned.kernel.values)).kernel,
  );
  const found = [...failures, ...left.additions, ...left.removals].map((each) => JSON.stringify(each));
  if ((await tables.apply(planned)) === 'replaced' && step > 0) {
    found.push('the tables were replaced');
  }
  const [ours, theirs] = [ourTables('skep'), ourTables('complete')];
  for (const [name, model] of [
    ['ipv4', planned.nft],
    ['ipv6', planned.nft6],
    ['inet', planned.policy],
  ] as const) {
    if (model !== undefined) {
      await applyNft(renderNftTable(theirs[name], model));
      const [actual, expected] = [await listing(ours[name]), await listing(theirs[name])];
      found.push(
        ...actual.filter((line) => !expected.includes(line)),
        ...expected.filter((line) => !actual.includes(line)),
      );
    }
  }
  differences.push(...found.map((text) => `step ${String(step)}: ${text}`));
}
process.stdout.write(JSON.stringify({ differences, transactions }));
