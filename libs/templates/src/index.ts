import { grafana, uptimeKuma } from './applications/monitoring.ts';
import { postgresHa } from './applications/postgres-ha.ts';
import { postgres, redis, rustfs } from './applications/storage.ts';
import { gitea, n8n, nextcloud, vaultwarden } from './applications/teams.ts';
import { caddy, matomo, website, wordpress } from './applications/web.ts';
import type { Template } from './template.ts';

export { earlierData } from './earlier-data.ts';
export { DOMAIN_VARIABLE, isValidDomain, selectVariant, variantSources } from './variants.ts';
export { defaultValues, defaultDataNode, isGenerated, missingParameters } from './parameters.ts';
export { searchTemplates } from './search.ts';
export type { TemplateParameter, Template, LocalizedText } from './template.ts';
export { templateImages, templateVersion } from './version.ts';

/** Sorted by name. */
export const TEMPLATES: readonly Template[] = [
  caddy,
  gitea,
  grafana,
  matomo,
  n8n,
  nextcloud,
  postgres,
  postgresHa,
  redis,
  rustfs,
  uptimeKuma,
  vaultwarden,
  website,
  wordpress,
];
