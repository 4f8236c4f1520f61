using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Views.Types;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// Commands by name: what lookup, arity, gates, key positions, help and introspection read. It does not change once it
/// is made, and any thread may read it.
/// </summary>
public sealed class CommandTable : ICommandLookup
{
    private const ulong UpperCase = 0xDFDF_DFDF_DFDF_DFDF;

    private readonly Bucket[] _buckets;
    private readonly int _mask;

    /// <summary>Creates a table.</summary>
    /// <param name="commands">Its commands, in the order in which they are listed.</param>
    /// <param name="aliases">Other names, in lower case, each with the name of its command.</param>
    public CommandTable(ImmutableArray<CommandSpec> commands, IReadOnlyList<(string Alias, string Name)> aliases)
    {
        ArgumentNullException.ThrowIfNull(aliases);
        All = commands;
        WithSubcommands = [.. commands.SelectMany(static c => c.Subcommands.Prepend(c))];
        for (var i = 0; i < WithSubcommands.Length; i++)
            WithSubcommands[i].Enter(i);
        var size = 8 * (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)(commands.Length + aliases.Count));
        _buckets = new Bucket[size];
        _mask = size - 1;
        foreach (var command in commands)
            Add(command.LookupName, command);
        foreach (var (alias, name) in aliases)
            Add(Encoding.ASCII.GetBytes(alias), commands.Single(c => c.Name == name));
    }

    /// <summary>The commands, in the order of the table.</summary>
    public ImmutableArray<CommandSpec> All { get; }

    /// <summary>The commands, each with its subcommands behind it.</summary>
    public ImmutableArray<CommandSpec> WithSubcommands { get; }

    /// <summary>The types of collections that its commands create.</summary>
    internal CollectionTypes Types { get; init; } = new();

    /// <summary>The command of this name or alias, in any case; null when there is none.</summary>
    public CommandSpec? Find(ReadOnlySpan<byte> name)
    {
        var prefix = Prefix(name);
        for (var at = Hash(prefix, name.Length); ; at++)
        {
            ref var bucket = ref _buckets[at & _mask];
            if (bucket.Spec is null)
                return null;
            if (bucket.Prefix == prefix && bucket.Name.Length == name.Length
                && (bucket.IsPrefixEnough || Ascii.EqualsIgnoreCase(bucket.Name, name)))
                return bucket.Spec;
        }
    }

    /// <summary>
    /// The command of this name, or the subcommand where it is <c>container|subcommand</c>; null when there is none.
    /// </summary>
    public CommandSpec? FindFull(ReadOnlySpan<byte> name)
    {
        var bar = name.IndexOf((byte)'|');
        return bar < 0 ? Find(name) : Find(name[..bar])?.FindSubcommand(name[(bar + 1)..]);
    }

    CommandShape? ICommandLookup.Find(ReadOnlySpan<byte> name) => Find(name);

    // The first eight bytes, letters folded to upper case. A byte folds to a letter only if it is one, so that for
    // names of up to eight letters an equal prefix and length mean an equal name.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Prefix(ReadOnlySpan<byte> name)
    {
        ref var first = ref MemoryMarshal.GetReference(name);
        if (name.Length >= 8)
            return Unsafe.ReadUnaligned<ulong>(ref first) & UpperCase;
        var prefix = 0UL;
        for (var i = 0; i < name.Length; i++)
            prefix |= (ulong)Unsafe.Add(ref first, i) << (8 * i);
        return prefix & UpperCase;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Hash(ulong prefix, int length) =>
        (int)(((prefix ^ (ulong)length) * 0x9E37_79B9_7F4A_7C15) >> 40);

    private void Add(byte[] name, CommandSpec spec)
    {
        var isPrefixEnough = name.Length <= 8 && name.All(static b => b is >= (byte)'a' and <= (byte)'z');
        var at = Hash(Prefix(name), name.Length);
        while (_buckets[at & _mask].Spec is not null)
            at++;
        _buckets[at & _mask] = new Bucket(Prefix(name), name, isPrefixEnough, spec);
    }

    private readonly record struct Bucket(ulong Prefix, byte[] Name, bool IsPrefixEnough, CommandSpec? Spec);
}
