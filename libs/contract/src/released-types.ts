import type { Renamed } from './schemas/renamed-fields.ts';

/** Types that let a program written against a released client compile. They mirror the functions of renamed-fields.ts. */

type ReleasedNameOf<Field> =
  Field extends Renamed<infer Name> ? Name : Field extends { unwrap(): Renamed<infer Name> } ? Name : never;

type Pair<Key, Name> = Name extends string ? readonly [Key, Name] : never;

/** A union of `[name, releasedName]` for every renamed field in a schema. */
type RenamesIn<S> = S extends { readonly shape: infer Shape }
  ? { [K in keyof Shape]: Pair<K, ReleasedNameOf<Shape[K]>> | RenamesIn<Shape[K]> }[keyof Shape]
  : S extends { readonly options: readonly (infer Option)[] }
    ? RenamesIn<Option>
    : S extends { unwrap(): infer Inner }
      ? RenamesIn<Inner>
      : never;

type Alias<Key, Renames> = Renames extends readonly [Key, infer Name extends string] ? Name : never;

type Rename<T, Renames, Keep> = T extends readonly (infer Item)[]
  ? Rename<Item, Renames, Keep>[]
  : T extends object
    ? {
        [K in keyof T as [Alias<K, Renames>] extends [never] ? K : Alias<K, Renames> | (K & Keep)]: Rename<
          T[K],
          Renames,
          Keep
        >;
      }
    : T;

type Apply<T, Renames, Keep> = [Renames] extends [never] ? T : Rename<T, Renames, Keep>;

/** `T`, a value of the schema `S`, with the released field names. */
export type WithReleasedNames<S, T> = Apply<T, RenamesIn<S>, never>;

/** `T`, a value of the schema `S`, with each renamed field under both of its names. */
export type WithBothNames<S, T> = Apply<T, RenamesIn<S>, unknown>;
