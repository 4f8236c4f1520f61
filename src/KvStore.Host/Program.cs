using System.CommandLine;
using KvStore;
using KvStore.Hocon;
using KvStore.Host;
using KvStore.Host.Lifetime;
using KvStore.Host.RedisConf;
using KvStore.Node;

// Socket completions on the thread that polled them, and one such thread: together with the store that runs on its
// caller this saves two thread hops a command. It must be said before the first socket exists.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1");

// The start is mostly loading and compiling code on one thread, so a second processor can do a part of it.
if (args is ["node", ..] && Environment.ProcessorCount > 1)
    new Thread(static () => StoreNode.WarmUp()) { Name = "kv-warm-up", IsBackground = true }.Start();

StopSignal.HonourInterrupts(isNode: args is ["node", ..]);

// Files and pipes get UTF-8, as from kv. The default on Windows is a code page that lacks most characters.
if (Console.IsOutputRedirected)
    Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
if (Console.IsErrorRedirected)
    Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });

ParseResult command;
try
{
    var (others, redisFlags) = RedisFlags.Extract(args);
    Messages.Arguments = new PasswordMask(others);
    command = Commands.Create(redisFlags).Parse(others);
}
catch (HoconException error)
{
    return await ExitReason.PrintAsync((error.Message, ExitCodes.Configuration));
}
if (command.Errors.Count > 0)
    return await ExitReason.PrintAsync(($"{command.Errors[0].Message} (see --help)", ExitCodes.Configuration));

// Signals are handled where there is something to leave in order; the library's own handling would only delay the exit.
return await command.InvokeAsync(
    new InvocationConfiguration { ProcessTerminationTimeout = null });
