import { isScalar, isSeq, parseDocument, visit } from 'yaml';

import { HIDDEN_VALUE, isSecretName } from '../../ui/controls/masked-value.tsx';
import { MASK } from '../../ui/controls/masked.tsx';

/** Hides the values of secret-like environment variables in an exported Compose file. The result is for display only. */
export function maskYaml(text: string): string {
  const parts: string[] = [];
  let offset = 0;
  visit(parseDocument(text), {
    Pair: (_, { key, value }) => {
      if (!isScalar(key) || key.value !== 'environment' || !isSeq(value)) {
        return;
      }
      for (const { value: entry, range } of value.items.filter((item) => isScalar(item))) {
        const [, name = '', secret] = /^([^=]*)=(.+)$/s.exec(String(entry)) ?? [];
        if (range && secret !== undefined && secret !== MASK && isSecretName(name)) {
          // The range of a block scalar includes its last line break.
          const end = text.slice(0, range[1]).trimEnd().length;
          parts.push(text.slice(offset, range[0]), `${name}=${HIDDEN_VALUE}`);
          offset = end;
        }
      }
    },
  });
  return parts.join('') + text.slice(offset);
}
