import type { AuditDetailPart } from '@skep/model';

/** The English audit details that 0.1.0 and 0.2.0 stored, with their codes. Frozen: new details are written with codes. */
const FORMS: readonly (readonly [string, RegExp])[] = [
  ['none', /^no change$/],
  ['nothing', /^nothing changed$/],
  ['image', /^image (\S+)$/],
  ['role', /^role (\S+)$/],
  ['day', /^role (\S+), (1) day$/],
  ['days', /^role (\S+), (\d+) days$/],
  ['ownChanged', /^changed own (.+)$/],
  ['changed', /^changed (.+)$/],
  ['toRevision', /^to revision (\d+)$/],
  ['revision', /^revision (\d+)$/],
  ['allSessions', /^all sessions$/],
  ['labels', /^labels$/],
  ['onNode', /^on (\S+)$/],
  ['unused', /^nobody used it$/],
  ['linkMade', /^made a link by which they choose a password$/],
  ['linkUsed', /^chose a password by a link$/],
  ['newVersion', /^a new version$/],
  ['forServices', /^for ([\w.-]+(?:, [\w.-]+)*)$/],
  ['pulled', /^pulled again$/],
  ['login', /^with a registry login$/],
  ['joined', /^joined as (\w+)$/],
  ['shell', /^a shell$/],
  ['same', /^the same value$/],
  ['other', /^another value$/],
  ['program', /^the program (.+)$/],
];

/** A context followed by its result: `to revision 3: a 1 -> 2`, `on worker-1: nobody used it`. */
const WITH_MORE = /^((?:to )?revision \d+|pulled again|with a registry login|on \S+): (.+)$/s;
/** One operation of a deploy: `created service web, network net`. */
const OPERATION = /^(created|updated|replaced|removed) ((?:service|network|secret|config) .+)$/;
const AVAILABILITY = /(?:^|, )availability (active|pause|drain) -> (active|pause|drain)(?:,|$)/;

/** Returns the codes and parameters of a detail that was stored without them. */
export function parseDetail(detail: string): AuditDetailPart[] {
  const [, first, rest] = WITH_MORE.exec(detail) ?? [];
  if (first !== undefined && rest !== undefined) {
    return [...parseDetail(first), ...(operationsIn(rest) ?? parseDetail(rest))];
  }
  for (const [code, form] of FORMS) {
    const [found, what, more] = form.exec(detail) ?? [];
    if (found !== undefined) {
      return [
        what === undefined ? { code } : { code, params: more === undefined ? { what } : { what, more } },
      ];
    }
  }
  const [, before, after] = AVAILABILITY.exec(detail) ?? [];
  const availability =
    before === undefined || after === undefined
      ? {}
      : { availabilityBefore: before, availabilityAfter: after };
  return detail === '' ? [] : [{ code: 'text', params: { what: detail, ...availability } }];
}

function operationsIn(text: string): AuditDetailPart[] | undefined {
  const parts: AuditDetailPart[] = [];
  for (const operation of text.split('; ')) {
    const [, code, objects = ''] = OPERATION.exec(operation) ?? [];
    if (code === undefined) {
      return undefined;
    }
    for (const object of objects.split(', ')) {
      const [kind = '', name = ''] = object.split(' ');
      parts.push({ code, params: { kind, name } });
    }
  }
  return parts;
}
