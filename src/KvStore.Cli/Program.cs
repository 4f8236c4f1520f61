using System.Runtime.InteropServices;
using KvStore.Cli;
using KvStore.Cli.Lines;
using KvStore.Cli.Printing;
using Microsoft.Win32.SafeHandles;

Interrupts.Honour();
// A hop through the thread pool would take longer than passing the bytes on. Sockets read this at their first use.
if (args is ["proxy", ..])
    Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
using var input = Console.OpenStandardInput();
using var output = OpenOutput();
using var error = Console.OpenStandardError();
var terminal = new Terminal(input, output, error)
{
    Prompt = Console.IsInputRedirected || Console.IsOutputRedirected ? null : CreatePrompt,
    OnInterrupt = static action => PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => action()),
};
return await KvCommand.RunAsync(args, terminal).ConfigureAwait(false);

// The console's stream says nothing when the reader of a pipe has gone, and "kv subscribe news | head" would never end.
static Stream OpenOutput()
{
    if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
        return Console.OpenStandardOutput();
    var pipe = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
    // In a file others may write too, behind what this one has written.
    return pipe.CanSeek ? Console.OpenStandardOutput() : pipe;
}

static ILineSource CreatePrompt(ICompletions? completions) => completions is not null && PromptEditor.IsSupported
    ? new PromptEditor(new LineHistory(LineHistory.DefaultPath(Environment.GetEnvironmentVariable)), completions)
    : new PlainPrompt();
