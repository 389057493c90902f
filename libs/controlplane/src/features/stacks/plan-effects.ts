import { MASKED_VALUE, type PlanAction } from '@skep/contract';
import { isDeepEqual } from '@skep/kernel';
import type { Route, Service, ServiceSpec } from '@skep/model';
import { parseAutoscale } from '@skep/model/autoscale-labels';
import { declaredPortOf } from '@skep/model/port-readiness';
import { removedRestrictions } from '@skep/model/restrictions';
import { routesOf } from '@skep/model/route-labels';
import { MANUAL_SCHEDULE, SCHEDULE_LABELS } from '@skep/model/schedule-labels';
import { findSetting, settingGroupOf, settingNameOf, targetsOf } from '@skep/model/settings';
import { activeStageOf } from '@skep/model/staged-update';
import { updateOrderOf } from '@skep/model/update-order';
import { scheduleSettingsOf } from '@skep/orchestrator';
import { deferredDefaultsOf } from '@skep/orchestrator/features/services/deferred-defaults';
import { fill } from '@skep/reasons';
import { en } from '@skep/reasons/en';
import type { ReadTx } from '@skep/store';

type Effect = NonNullable<PlanAction['effects']>[number];
type EffectCode = keyof typeof en.effects;
type KindOf<Code> = Code extends `${infer Kind}.off` ? Kind : never;

/** A feature that a service's labels turn on. */
interface Feature {
  /** Identifies it across revisions. */
  readonly key: string;
  readonly kind: KindOf<EffectCode>;
  readonly params: Effect['params'];
  /** Further settings. They are compared but not shown, because they can be long or sensitive. */
  readonly settings?: unknown;
  /** The key of the feature that it belongs to, and whose removal implies its own. */
  readonly parent?: string;
  /** The port of this route depends on the image. */
  readonly isExposed?: boolean;
}

/** Describes the label-driven features that a change of a service turns off, turns on or changes. */
export function planEffects(
  before: ServiceSpec | undefined,
  after: ServiceSpec | undefined,
  usesExposedPorts = false,
): Effect[] {
  const [old, next] = [featuresOf(before, usesExposedPorts), featuresOf(after, usesExposedPorts)];
  const lifted = before && after ? removedRestrictions(before, after) : [];
  const removed = [...old.values()].filter(
    ({ key, parent }) =>
      !next.has(key) && !lifted.includes(key) && (parent === undefined || next.has(parent)),
  );
  const changed = [...next.values()].filter((feature) => !isDeepEqual(feature, old.get(feature.key)));
  return [
    ...lifted.map((label) => toEffect('restriction.removed', { name: settingNameOf(label) })),
    ...removed.map(({ kind, params }) => toEffect(`${kind}.off`, params)),
    ...changed.map(({ key, kind, params, isExposed }) => {
      const verb = old.get(key)?.kind === kind ? 'changed' : 'on';
      return toEffect(isExposed === true ? `route.${verb}Exposed` : `${kind}.${verb}`, params);
    }),
  ];
}

/** Describes the domains that move to a service, and the order in which the tasks behind its domains are replaced. */
export function trafficEffects(service: Service, restartsTasks: boolean): Effect[] {
  const phase = service.updateStatus?.state === 'rollback_started' ? 'rollback' : 'update';
  const hasOrder = restartsTasks && routesOf(service.spec).length > 0;
  return [
    ...(service.handover?.incoming ?? []).map((domain) => toEffect('route.moved', { domain })),
    ...(hasOrder
      ? [toEffect(`route.${activeStageOf(service)?.strategy ?? updateOrderOf(service, phase)}`, {})]
      : []),
  ];
}

/** Describes the deferred defaults that a deploy applies. */
export function safeDefaultEffects(tx: ReadTx, before: Service, after: Service): Effect[] {
  return before.hasSafeDefaults === after.hasSafeDefaults
    ? []
    : deferredDefaultsOf(tx, { ...before, spec: after.spec }).map((name) =>
        toEffect(`safeDefault.${name}`, {}),
      );
}

function toEffect(code: EffectCode, params: Effect['params']): Effect {
  return { code, params, message: fill(en.effects[code], params) ?? code };
}

function featuresOf(spec: ServiceSpec | undefined, usesExposedPorts: boolean): ReadonlyMap<string, Feature> {
  const features =
    spec === undefined
      ? []
      : [
          ...routesOf(spec).flatMap((route) =>
            routeFeatures(route, usesExposedPorts ? declaredPortOf(spec, route) : route.port),
          ),
          ...autoscaling(spec),
          ...schedule(spec),
          ...singleSettings(spec),
        ];
  return new Map(features.map((feature) => [feature.key, feature]));
}

function routeFeatures(
  { name: _name, domains, redirectFrom, port, basicAuth, allow, ...options }: Route,
  declaredPort: number | undefined,
): Feature[] {
  const {
    forwardAuth,
    forwardAuthPath,
    forwardAuthHeaders,
    maintenance,
    maintenanceAllow = [],
    rateLimit,
    hsts,
    ...settings
  } = options;
  const names = domains.map(({ host, path }) => (path === '/' ? host : host + path));
  const served = names.flatMap((domain): Feature[] => {
    const key = `route ${domain}`;
    const guard = (kind: Feature['kind'], value: unknown): Feature[] =>
      value === undefined
        ? []
        : [{ key: `${kind} ${domain}`, kind, params: { domain }, settings: value, parent: key }];
    return [
      {
        key,
        kind: 'route',
        params: { domain, port: String(declaredPort ?? port) },
        settings,
        isExposed: declaredPort === undefined,
      },
      ...guard('basicAuth', basicAuth),
      ...guard('allowList', allow.length === 0 ? undefined : allow),
      ...guard('forwardAuth', forwardAuth && [forwardAuth, forwardAuthPath, forwardAuthHeaders]),
      ...guard('maintenance', maintenance === true ? maintenanceAllow : undefined),
      ...guard('rateLimit', rateLimit),
      ...guard('hsts', hsts),
    ];
  });
  const target = domains[0]?.host ?? '';
  return [
    ...served,
    ...redirectFrom.map((domain): Feature => ({
      key: `route ${domain}`,
      kind: 'redirect',
      params: { domain, target },
    })),
  ];
}

function autoscaling(spec: ServiceSpec): Feature[] {
  const parsed = parseAutoscale(spec);
  if (parsed.type !== 'on') {
    return [];
  }
  const { min, max, ...settings } = parsed.policy;
  return [{ key: 'autoscale', kind: 'autoscale', params: { min: String(min), max: String(max) }, settings }];
}

function schedule({ labels = {} }: ServiceSpec): Feature[] {
  const { cron, timeZone, ...settings } = scheduleSettingsOf(labels);
  const kind = cron === MANUAL_SCHEDULE ? 'manualJob' : 'schedule';
  return SCHEDULE_LABELS.cron in labels
    ? [{ key: 'schedule', kind, params: { cron, timeZone }, settings }]
    : [];
}

/** Returns the settings outside of groups that differ from their default. A label of the container takes precedence. */
function singleSettings({ labels, task }: ServiceSpec): Feature[] {
  const onContainer = Object.entries(task.container.labels ?? {}).filter(
    ([label]) => findSetting(label)?.on?.includes('container') === true,
  );
  return Object.entries({ ...labels, ...Object.fromEntries(onContainer) }).flatMap(
    ([label, text]): Feature[] => {
      const setting = settingGroupOf(label) === undefined ? findSetting(label) : undefined;
      if (
        setting === undefined ||
        setting.composeKey !== undefined ||
        !targetsOf(setting).includes('service')
      ) {
        return [];
      }
      const parsed = setting.type.parse(text);
      const fallback = setting.default === undefined ? undefined : setting.type.parse(setting.default);
      if (!parsed.ok || parsed.value === undefined || isDeepEqual(parsed, fallback)) {
        return [];
      }
      const shown = typeof parsed.value === 'string' ? parsed.value : text;
      const params = {
        name: settingNameOf(label),
        value: setting.isSensitive === true ? MASKED_VALUE : shown,
      };
      return [{ key: label, kind: setting.effect ?? 'setting', params, settings: parsed.value }];
    },
  );
}
