/** Loads the sections that a command adds to its help, only when that help is shown. */
import { type CommandName, isAction } from './command-table.ts';
import type { HelpSection } from './help-text.ts';

export const sectionsOf = async (command: CommandName): Promise<readonly HelpSection[]> => {
  if (isAction(command)) return (await import('../act/help.ts')).actHelp(command);
  switch (command) {
    case 'demo':
      return (await import('../demo.ts')).demoHelp();
    case 'wait':
      return (await import('../wait/args.ts')).waitHelp;
    case 'audit':
      return (await import('../audit/args.ts')).auditHelp;
    case 'logs':
      return (await import('../logs/args.ts')).logsHelp;
    case 'init':
      return (await import('../init/init.ts')).initHelp;
    case 'schema':
      return (await import('../schema.ts')).schemaHelp;
    case 'completion':
      return (await import('../completion/completion.ts')).completionHelp;
    case 'watch':
    case 'replay':
    case 'record':
    case 'status':
    case 'metrics':
    case 'prometheus-rules':
    case 'report':
    case 'doctor':
    case 'explain':
    case 'discover':
    case 'trust':
      return [];
    default:
      return command satisfies never;
  }
};
