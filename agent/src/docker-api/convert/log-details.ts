import { matchesPattern } from '@skep/docker-api';
import { compileTemplate } from '@skep/kernel';

import type { ContainerDetails } from '../../engine/api/container-api.ts';

/** The prefix of `docker logs --details`: the labels, variables and tag that the log options select. */
export function logDetails({ id, name, imageId, config, effective }: ContainerDetails): string {
  const options = config.logging?.options ?? {};
  const isSelected = (option: string, key: string): boolean => {
    const pattern = options[`${option}-regex`] ?? '';
    return (
      options[option]?.split(',').includes(key) === true ||
      (pattern !== '' && matchesPattern(new Map([[option, [pattern]]]), option, [key]))
    );
  };
  const details = new URLSearchParams(
    Object.entries(effective.labels).filter(([key]) => isSelected('labels', key)),
  );
  for (const entry of effective.env) {
    const [key = '', value] = entry.split(/=(.*)/s);
    if (value !== undefined && isSelected('env', key)) {
      details.set(key, value);
    }
  }
  if (options['tag']) {
    const fields = {
      ID: id.slice(0, 12),
      FullID: id,
      Name: name,
      ImageID: imageId.replace('sha256:', '').slice(0, 12),
      ImageFullID: imageId,
      ImageName: config.image,
      DaemonName: 'docker',
    };
    details.set('tag', compileTemplate(options['tag'], { what: 'log option tag' })(fields));
  }
  details.sort();
  return details.toString().replaceAll('&', ',');
}
