/** Replaces or leaves out the texts of a value, as its schema tells what they mean. Pure. */
import type * as z from 'zod';
import { meaningOf, type Told } from '../../../model/schema.ts';

/** What a text becomes; undefined if it is left out. */
export type Replace = (text: string, told: Told) => string | undefined;

const literalsOf = (schema: z.core.$ZodType): readonly unknown[] | undefined => {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (def.type === 'enum') return Object.values(def.entries);
  return def.type === 'literal' ? def.values : undefined;
};

/** The member of a union to which a value belongs: by its literal fields, or else by what it is. */
const memberFor = (options: readonly z.core.$ZodType[], value: unknown): z.core.$ZodType | undefined =>
  options.find((option) => {
    const { def } = (option as z.core.$ZodTypes)._zod;
    if (def.type !== 'object') return (option as z.ZodType).safeParse(value).success;
    const fields = value as Readonly<Record<string, unknown>>;
    return Object.entries(def.shape).every(
      ([name, schema]) => literalsOf(schema)?.includes(fields[name]) ?? true,
    );
  });

/**
 * `value` must fit `schema`, and is as JSON holds it. What the schema does not have is left out, and so are texts that
 * nobody has classified.
 */
export const scrub = (schema: z.core.$ZodType, value: unknown, replace: Replace): unknown => {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  switch (def.type) {
    case 'number': {
      const told = meaningOf(schema);
      return told === undefined ? value : Number(replace(String(value), told));
    }
    case 'boolean':
    case 'null':
    case 'literal':
    case 'enum':
      return value;
    case 'string':
    case 'template_literal': {
      const told = meaningOf(schema);
      return told === undefined ? undefined : replace(value as string, told);
    }
    case 'optional':
    case 'default':
      return value === undefined ? undefined : scrub(def.innerType, value, replace);
    // A map, which JSON holds as a list of pairs.
    case 'pipe':
      return scrub(def.in, value, replace);
    case 'array':
      return (value as readonly unknown[])
        .map((one) => scrub(def.element, one, replace))
        .filter((one) => one !== undefined);
    case 'tuple': {
      const items = (value as readonly unknown[]).map((one, place) => {
        const item = def.items[place];
        return item && scrub(item, one, replace);
      });
      return items.includes(undefined) ? undefined : items;
    }
    case 'record':
      return Object.fromEntries(
        Object.entries(value as object).flatMap(([key, one]) => {
          const name = scrub(def.keyType, key, replace);
          return typeof name === 'string' ? [[name, scrub(def.valueType, one, replace) ?? '']] : [];
        }),
      );
    case 'union': {
      const member = memberFor(def.options, value);
      return member && scrub(member, value, replace);
    }
    case 'object': {
      const fields = value as Readonly<Record<string, unknown>>;
      return Object.fromEntries(
        Object.entries(def.shape).flatMap(([name, inner]) => {
          if (!Object.hasOwn(fields, name)) return [];
          const clean = scrub(inner, fields[name], replace);
          // A text that must be there stays as an empty one.
          if (clean === undefined && inner._zod.optin !== 'optional') return [[name, '']];
          return clean === undefined ? [] : [[name, clean]];
        }),
      );
    }
    default:
      return undefined;
  }
};
