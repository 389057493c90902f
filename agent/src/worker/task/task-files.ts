import { SwarmError } from '@skep/kernel';
import {
  expandTemplate,
  payloadTemplate,
  slotOrNodeOf,
  taskNameOf,
  type FileTarget,
  type NodeDescription,
  type Task,
  type TemplateContext,
  type LogSettings,
} from '@skep/model';
import { secretVariableOf, variableValueOf, variableValueProblem } from '@skep/model/secret-variables';
import type { WirePayload } from '@skep/wire';

import type { InjectedFile } from '../../engine/api/container-config.ts';

export interface TaskNode {
  readonly id: string;
  readonly hostname: string;
  readonly os: string;
  readonly architecture: string;
}

export function taskNodeOf(id: string, description: NodeDescription | undefined): TaskNode {
  const { platform, hostname } = description ?? { platform: {}, hostname: '' };
  return { id, hostname, os: platform.os ?? 'linux', architecture: platform.architecture ?? '' };
}

/** The secrets and configs assigned to this node, by ID. */
export interface Payloads {
  readonly secrets: ReadonlyMap<string, WirePayload>;
  readonly configs: ReadonlyMap<string, WirePayload>;
  readonly logSettings?: ReadonlyMap<string, LogSettings>;
}

/** Returns the fields that a task's templates can use. */
export function templateContextOf(task: Task, node: TaskNode): TemplateContext {
  return {
    Service: { ID: task.serviceId, Name: task.serviceName, Labels: task.labels ?? {} },
    Node: {
      ID: node.id,
      Hostname: node.hostname,
      Platform: { Architecture: node.architecture, OS: node.os },
    },
    Task: { ID: task.id, Name: taskNameOf(task), Slot: slotOrNodeOf(task) },
  };
}

interface Reference {
  readonly kind: 'secret' | 'config';
  readonly id: string;
  readonly name: string;
  readonly file: FileTarget;
}

function referencesOf({ secrets = [], configs = [] }: Task['spec']['container']): Reference[] {
  return [
    ...secrets.map(({ secretId, secretName, file }) => ({
      kind: 'secret' as const,
      id: secretId,
      name: secretName,
      file,
    })),
    ...configs.map(({ configId, configName, file }) => ({
      kind: 'config' as const,
      id: configId,
      name: configName,
      file,
    })),
  ];
}

/**
 * Returns a task's secrets and configs as files or variables, with their templates expanded.
 * @throws SwarmError `unavailable` (retryable) until all contents have arrived, `invalid_argument` for an invalid
 * template or a value that a variable cannot hold.
 */
export function injectedFilesOf(task: Task, node: TaskNode, payloads: Payloads): InjectedFile[] {
  const references = referencesOf(task.spec.container);
  const files = references.map((reference) => ({ ...reference, payload: payloadOf(payloads, reference) }));
  const context = templateContextOf(task, node);
  // A template can repeat a lookup many times.
  const contents = new Map(
    files.toReversed().map(({ kind, file, payload }) => [`${kind} ${file.name}`, payload.data]),
  );
  const lines = Map.groupBy(task.spec.container.env ?? [], (line) => line.slice(0, line.indexOf('=') + 1));
  const lookups = {
    env: (name: string) => {
      const line = lines.get(`${name}=`)?.[0];
      return line && expandTemplate(line.slice(name.length + 1), context, `env ${name}`);
    },
    secret: (target: string) => contents.get(`secret ${target}`),
    config: (target: string) => contents.get(`config ${target}`),
  };
  return files.map(({ kind, name, file, payload: { data, templating } }) => {
    const what = `${kind} ${name}`;
    const content = templating === undefined ? data : payloadTemplate(data, what, lookups)(context);
    const variable = kind === 'secret' ? secretVariableOf(file.name) : undefined;
    if (variable !== undefined) {
      return toVariable(content, { secret: name, variable });
    }
    const [uid, gid] = [ownerId(file.uid, what), ownerId(file.gid, what)];
    return { kind, target: file.name, content, uid, gid, mode: file.mode };
  });
}

function toVariable(
  content: Uint8Array,
  names: { readonly secret: string; readonly variable: string },
): InjectedFile {
  const problem = variableValueProblem(content, names);
  if (problem !== undefined) {
    throw new SwarmError('invalid_argument', problem);
  }
  return { kind: 'variable', target: names.variable, content: variableValueOf(content) };
}

function payloadOf(payloads: Payloads, { kind, id, name }: Reference): WirePayload {
  const payload = payloads[`${kind}s`].get(id);
  if (payload === undefined) {
    throw new SwarmError('unavailable', `${kind} ${name} has not reached this node yet`, {
      details: { isPayload: true },
    });
  }
  return payload;
}

function ownerId(text: string, what: string): number {
  const id = Number(text === '' ? '0' : text);
  if (!Number.isSafeInteger(id) || id < 0) {
    throw new SwarmError('invalid_argument', `${what}: "${text}" is not a numeric user or group ID`);
  }
  return id;
}
