'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useAsk } from '../../api/use-call.ts';
import { Choice } from '../../ui/controls/choice.tsx';
import { Field, Select } from '../../ui/controls/field.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { useCan, useMe } from '../session/session.tsx';
import { HOST_RIGHTS, byKind, mayDo, type Deed, type Role, type Rules } from './may-do.ts';

interface Person {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  readonly disabled?: boolean | undefined;
}

/** Returns all users, or only the current user without the `user.read` permission. */
function usePeople(): readonly Person[] {
  const me = useMe();
  const canSee = useCan('user.read');
  const asked = useAsk(canSee ? 'people' : undefined, (signal) => call('listUsers', { signal }));
  const own = me === undefined ? [] : [{ id: me.userId ?? '', name: me.name, role: me.role }];
  return asked.data?.items ?? own;
}

/** Panel that shows whether a chosen user holds a chosen permission. */
export function CheckAccess({ rules }: { readonly rules: Rules }) {
  const t = useTranslations('roles');
  const shell = useTranslations('shell');
  const me = useMe();
  const people = usePeople();
  const [chosen, setChosen] = useState<string>();
  const [deed, setDeed] = useState<Deed>('service.write');
  const deeds: readonly Deed[] = [...[...byKind(rules.roles).values()].flat(), ...HOST_RIGHTS];
  const person = people.find(({ id }) => id === (chosen ?? me?.userId)) ?? people[0];
  const verdict = person === undefined ? undefined : mayDo(person, deed, rules);
  const names = { name: person?.name ?? '', role: person === undefined ? '' : shell(`roles.${person.role}`) };
  return (
    <Panel title={t('check')}>
      <div className="space-y-3">
        <Field label={t('person')}>
          {(control) => (
            <Select {...control} value={person?.id} onChange={(event) => setChosen(event.target.value)}>
              {people.map(({ id, name }) => (
                <option key={id} value={id}>
                  {name}
                </option>
              ))}
            </Select>
          )}
        </Field>
        <Choice
          label={t('wish')}
          value={deed}
          values={deeds}
          name={(each) => t(`may.${each}`)}
          onChange={setDeed}
        />
        {verdict === undefined ? null : (
          <Banner tone={verdict.kind === 'allowed' ? 'ok' : 'off'} role="status">
            {verdict.kind === 'refused'
              ? t('refused', { ...names, needs: shell(`roles.${verdict.needs}`) })
              : t(verdict.kind, names)}
          </Banner>
        )}
      </div>
    </Panel>
  );
}
