using System.Buffers;
using System.Text;
using KvStore.Cli.Lines;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Printing;

/// <summary>What the program reads from and writes to. Bytes, not text: values need not be UTF-8.</summary>
internal sealed class Terminal(Stream input, Stream output, Stream error)
{
    public Stream Input { get; } = input;

    public Stream Output { get; } = output;

    public Stream Error { get; } = error;

    /// <summary>
    /// Makes the source of lines of a person at a prompt; null for a pipe. Made only when there is no command to run: a
    /// prompt changes the terminal's modes, which shows in the output. It takes what helps with commands, which are
    /// remembered too, or null for a plain question.
    /// </summary>
    public Func<ICompletions?, ILineSource>? Prompt { get; init; }

    /// <summary>True for a person at a prompt: to be asked, and to be shown how far something is.</summary>
    public bool IsInteractive => Prompt is not null;

    /// <summary>How long it takes until the next look at something that changes; a test does not wait.</summary>
    public Func<TimeSpan, Task> Pause { get; init; } = Task.Delay;

    /// <summary>Measures how long something has been retried.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How long a watch waits for another node. Its events wait meanwhile, so this is short.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Runs an action before Ctrl-C ends the process, until the result is disposed.</summary>
    public Func<Action, IDisposable?> OnInterrupt { get; init; } = static _ => null;

    /// <summary>Hides the command line's passwords in errors, warnings and notes.</summary>
    public PasswordMask Mask { get; set; } = PasswordMask.None;

    public void WriteLine(string line) => WriteOutput(Printable(line));

    public void WriteOutput(ReadOnlySpan<byte> bytes)
    {
        Output.Write(bytes);
        Output.Flush();
    }

    public void WriteError(string line) => WriteError(Printable(Mask.Hide(line)));

    public void WriteError(ReadOnlySpan<byte> bytes)
    {
        Error.Write(bytes);
        Error.Flush();
    }

    /// <summary>Tells a person what a mistyped word probably stands for. Scripts see only the error.</summary>
    public void Suggest(string? word)
    {
        if (word is not null && IsInteractive)
            WriteError($"kv: did you mean '{word}'?");
    }

    // Reports repeat names and errors that came from a node. Help texts may have CRLF from their source file.
    private static ReadOnlySpan<byte> Printable(string line)
    {
        var text = new ArrayBufferWriter<byte>();
        ControlCharacters.Escape(
            text, Encoding.UTF8.GetBytes(line.Replace("\r\n", "\n", StringComparison.Ordinal) + "\n"));
        return text.WrittenSpan;
    }
}
