/* The entry point of a process with many agents. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';

import { BenchAgent } from './bench-agent.ts';
import { profileCalls } from './cpu-profile.ts';
import { serve, type AgentCalls, type ProfileCalls } from './fleet-protocol.ts';

const agents = new Map<string, BenchAgent>();
const traffic = { bytes: 0, messages: 0, completeUpdates: 0 };
const lag = monitorEventLoopDelay({ resolution: 50 });
lag.enable();

serve<AgentCalls & ProfileCalls>({
  ...profileCalls(),
  start: (specs) => specs.forEach((spec) => agents.set(spec.state.nodeId, new BenchAgent(spec, traffic))),
  stop: async (nodeIds) => {
    const stopped = nodeIds.flatMap((id) => agents.get(id)?.stop() ?? []);
    nodeIds.forEach((id) => agents.delete(id));
    await Promise.all(stopped);
  },
  totals: ({ image, sinceMs }) => {
    const all = [...agents.values()];
    const running = all.flatMap(({ engine }) => engine.running);
    const { user, system } = process.cpuUsage();
    const lagMs = lag.max / 1e6;
    lag.reset();
    return {
      ...traffic,
      assigned: all.filter(({ assignedSinceMs }) => assignedSinceMs >= sinceMs).length,
      current: running.filter((container) => container.image.split('@')[0] === image).length,
      running: running.length,
      changedAtMs: Math.max(0, ...all.map(({ changedAtMs }) => changedAtMs)),
      proxyWrites: all.reduce((sum, { proxyWrites }) => sum + proxyWrites, 0),
      cpuMs: (user + system) / 1000,
      lagMs,
    };
  },
  collectGarbage: () => globalThis.gc?.(),
  verify: async (expected) => {
    const differences: string[] = [];
    for (const agent of agents.values()) {
      differences.push(...agent.verify(expected));
      await setImmediate();
    }
    return differences;
  },
});
