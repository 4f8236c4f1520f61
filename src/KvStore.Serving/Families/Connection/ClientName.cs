using System.Text;
using KvStore.Commands.Execution;

namespace KvStore.Serving.Families.Connection;

/// <summary>What clients may call themselves, their libraries and the versions of these.</summary>
internal static class ClientName
{
    private const string Refusal = "ERR Client names cannot contain spaces, newlines or special characters.";

    /// <summary>Reads a client's name: printable ASCII without blanks.</summary>
    public static bool TryRead(ref CommandContext context, int index, out string name)
    {
        name = Encoding.Latin1.GetString(context[index]);
        if (IsPlain(context[index]))
            return true;
        context.Reply.Error(Refusal);
        return false;
    }

    /// <summary>True for printable ASCII without blanks.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> text) => !text.ContainsAnyExceptInRange((byte)'!', (byte)'~');
}
