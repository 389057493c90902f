import { Listeners } from '@skep/kernel';
import type { ProxyActivity } from '@skep/orchestrator';
import type { ProxyReport } from '@skep/wire';

/** What the proxies report to the leader. It is silent on a follower. */
export interface ProxyFeed extends ProxyActivity {
  /** Returns the function that unsubscribes. */
  onReport(callback: (report: ProxyReport) => void): () => void;
}

export interface ReadsProxies {
  proxies(): ProxyFeed;
}

export function createProxyFeed(activity: ProxyActivity): ProxyFeed & { emit(report: ProxyReport): void } {
  const listeners = new Listeners<ProxyReport>();
  return {
    lastRequestMs: (routeId) => activity.lastRequestMs(routeId),
    firstReportMs: (nodeId) => activity.firstReportMs(nodeId),
    lastReportMs: (nodeId) => activity.lastReportMs(nodeId),
    onReport: (callback) => listeners.add(callback),
    emit: (report) => listeners.emit(report),
  };
}
