import { AsyncLocalStorage } from 'node:async_hooks';

import type { ControlPlane } from '@skep/controlplane';
import { ALL_PROJECTS, DEFAULT_PROJECT } from '@skep/model';

import { stateOf, type RequestScope } from './request-scope.ts';

const scopes = new AsyncLocalStorage<RequestScope>();

/** Runs the handler of a request or of a WebSocket frame. Everything that it awaits reads in the same scope. */
export function runInScope<T>(scope: RequestScope, handler: () => T): T {
  return scopes.run(scope, handler);
}

/** Returns the projects whose history the current request sees, or undefined for all. */
export function historyProjects(): readonly string[] | undefined {
  const visibility = scopes.getStore()?.visibility;
  const seesCluster = visibility?.isAdmin === true && visibility.projects.has(DEFAULT_PROJECT);
  return visibility && [...visibility.projects, ...(seesCluster ? [ALL_PROJECTS] : [])];
}

/** Returns the only stack that the current request sees, if it has a token for one stack. */
export function scopedStack(): string | undefined {
  return scopes.getStore()?.visibility?.stack;
}

/**
 * Returns the control plane that handlers get. Its `view` shows only what the current request may see, so every
 * endpoint is filtered. Code that outlives a request, or serves several, needs `UNFILTERED_CONTROL_PLANE`.
 */
export function withScopedView(controlPlane: ControlPlane): ControlPlane {
  const view: ControlPlane['view'] = (read) =>
    controlPlane.view((tx) => read(stateOf(tx, scopes.getStore())));
  return new Proxy(controlPlane, {
    get(target, key): unknown {
      const value: unknown = key === 'view' ? view : Reflect.get(target, key);
      // The methods use private fields, which a proxy does not have.
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
