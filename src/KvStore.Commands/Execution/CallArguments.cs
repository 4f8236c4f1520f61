using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Looks for options in a call that has not been parsed yet. Case does not matter.</summary>
internal static class CallArguments
{
    public static bool Has(this RequestArguments arguments, int index, ReadOnlySpan<byte> word) =>
        index < arguments.Count && Ascii.EqualsIgnoreCase(arguments[index], word);

    public static bool HasFrom(this RequestArguments arguments, int first, ReadOnlySpan<byte> word)
    {
        for (var i = first; i < arguments.Count; i++)
        {
            if (arguments.Has(i, word))
                return true;
        }
        return false;
    }
}
