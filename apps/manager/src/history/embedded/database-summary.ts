// Describes a database in lines of text that are the same in every major version.
import type { Client } from 'pg';

/** Objects with lower IDs come from initdb. */
const FIRST_USER_OID = '16384';

const SCHEMA = `
  SELECT format('the database %I', datname) FROM pg_database WHERE oid >= ${FIRST_USER_OID}
  UNION ALL
  SELECT format('the column %s.%I (%s%s)', c.oid::regclass, attname, format_type(atttypid, atttypmod),
    CASE WHEN attnotnull THEN ' not null' END)
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
  WHERE c.oid >= ${FIRST_USER_OID} AND relkind NOT IN ('i', 't') AND attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT format('the index "%s"', pg_get_indexdef(indexrelid))
  FROM pg_class c JOIN pg_index ON indrelid = c.oid
  WHERE c.oid >= ${FIRST_USER_OID} AND relkind <> 't' AND indisvalid`;

/** Returns the names, quoted for SQL. */
export function listRelations(client: Client, kind: 'table' | 'sequence'): Promise<string[]> {
  const relkind = kind === 'table' ? 'r' : 'S';
  return lines(
    client,
    `SELECT oid::regclass::text FROM pg_class WHERE oid >= ${FIRST_USER_OID} AND relkind = '${relkind}'`,
  );
}

/** Describes the columns, the valid indexes, and any other database of the server. */
export function describeSchema(client: Client): Promise<string[]> {
  return lines(client, SCHEMA);
}

/** Describes each table by its row count and an order-independent checksum, and each sequence by its value. */
export async function describeContents(client: Client): Promise<string[]> {
  const checksum = `sum(('x' || left(encode(sha256(convert_to(t::text, 'UTF8')), 'hex'), 16))::bit(64)::bigint)`;
  const found: string[] = [];
  for (const [kind, summary] of [
    ['table', `format('%s rows (checksum %s)', count(*), ${checksum})`],
    ['sequence', `format('the value %s (used: %s)', last_value, is_called)`],
  ] as const) {
    for (const name of await listRelations(client, kind)) {
      const [text = ''] = await lines(client, `SELECT ${summary} FROM ${name} t`);
      found.push(`${text} in ${name}`);
    }
  }
  return found;
}

async function lines(client: Client, text: string): Promise<string[]> {
  const { rows } = await client.query<[string]>({ text, rowMode: 'array' });
  return rows.flat().sort();
}
