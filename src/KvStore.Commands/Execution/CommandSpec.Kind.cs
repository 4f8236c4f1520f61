using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <content>The <see cref="CallKind"/> of a call, which follows from the flags and sometimes from an option.</content>
public sealed partial class CommandSpec
{
    // Without the options of IsConditional.
    private CallKind _kind;

    /// <summary>The kind of a call, if its flags and <see cref="IsConditional"/> cannot tell that.</summary>
    internal Func<RequestArguments, CallKind>? KindOfCall { get; init; }

    /// <summary>The kind of a call outside a transaction. That of EXEC is the strongest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal CallKind KindOf(in RequestArguments arguments) =>
        IsConditional?.Invoke(arguments) == true ? CallKind.ReadModifyWrite : KindOfCall?.Invoke(arguments) ?? _kind;

    private CallKind FindKind()
    {
        if (ExecutesOthers || Has(CommandFlags.Watches))
            return CallKind.Anything;
        if (Writes)
            return FindKindOfWrite();
        if (!Has(CommandFlags.ReadOnly) || Has(CommandFlags.Admin | CommandFlags.OwnReplica))
            return CallKind.Local;
        return IsOrderedRead ? CallKind.OrderedRead : CallKind.Read;
    }

    private CallKind FindKindOfWrite()
    {
        if (Reach == Reach.Catalog)
            return CallKind.CatalogChange;
        var mayBeBlind = Has(CommandFlags.Blind) || IsConditional is not null;
        if (HasKeys && !mayBeBlind)
            return CallKind.ReadModifyWrite;
        if (Has(CommandFlags.Ordered))
            return CallKind.OrderedWrite;
        return Has(CommandFlags.OwnReplica) ? CallKind.Local : CallKind.BlindWrite;
    }
}
