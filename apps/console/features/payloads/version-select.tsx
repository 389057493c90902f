'use client';

import type { ReactNode } from 'react';

import { Field, Select } from '../../ui/controls/field.tsx';
import type { VersionedPayload } from './versions.ts';

interface VersionSelectProps {
  readonly label: string;
  readonly versioned: VersionedPayload;
  /** A version id, or the value of an extra option. */
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** Options listed before the versions. */
  readonly extraOptions?: ReactNode;
}

/** Selects a version of a secret or config, newest first. */
export function VersionSelect({ label, versioned, value, onChange, extraOptions }: VersionSelectProps) {
  return (
    <Field label={label} className="min-w-40 flex-1">
      {(control) => (
        <Select
          {...control}
          value={value}
          onChange={(event) => {
            onChange(event.target.value);
          }}
        >
          {extraOptions}
          {[versioned, ...versioned.former].map(({ payload }) => (
            <option key={payload.id} value={payload.id}>
              {payload.spec.name}
            </option>
          ))}
        </Select>
      )}
    </Field>
  );
}
