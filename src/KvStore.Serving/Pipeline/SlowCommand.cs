using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// What SLOWLOG keeps of a command: as Redis, at most 32 arguments of at most 128 bytes and how much there was more,
/// and no names and passwords. MONITOR leaves these out too.
/// </summary>
internal static class SlowCommand
{
    private const int MaxArguments = 32;
    private const int MaxArgumentBytes = 128;

    /// <summary>What stands in the place of a name or a password.</summary>
    public static ReadOnlySpan<byte> Redacted => "(redacted)"u8;

    public static SlowLogEntry Describe(ref readonly CommandContext context, long amount)
    {
        var isCut = context.Count > MaxArguments;
        var arguments = new byte[Math.Min(context.Count, MaxArguments)][];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = Cut(IsSecret(in context, i) ? Redacted : context[i]);
        if (isCut)
            arguments[^1] = Encoding.ASCII.GetBytes($"... ({context.Count - MaxArguments + 1} more arguments)");
        var unixSeconds = context.Server.NowMicroseconds / 1_000_000;
        return new SlowLogEntry(0, unixSeconds, amount, arguments, context.Session.Address, context.Session.Name);
    }

    /// <summary>True where argument <paramref name="index"/> may be a name or a password.</summary>
    public static bool IsSecret(ref readonly CommandContext context, int index) =>
        context.Spec.IsSecret?.Invoke(in context, index) == true;

    /// <summary>The bytes of the request as RESP, and of its arguments alone.</summary>
    public static (long Request, long Arguments) SizeOf(ref readonly CommandContext context)
    {
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        var (frames, arguments) = (3L + AsciiInteger.Write(digits, context.Count), 0L);
        for (var i = 0; i < context.Count; i++)
        {
            frames += 5 + AsciiInteger.Write(digits, context[i].Length);
            arguments += context[i].Length;
        }
        return (frames + arguments, arguments);
    }

    private static byte[] Cut(ReadOnlySpan<byte> argument)
    {
        var more = argument.Length - MaxArgumentBytes;
        return more <= 0
            ? argument.ToArray()
            : [.. argument[..MaxArgumentBytes], .. Encoding.ASCII.GetBytes($"... ({more} more bytes)")];
    }
}
