export const standIn: (specifier: string, importer?: string) => string | undefined;
