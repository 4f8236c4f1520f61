using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Sessions;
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
        : this(commands, NamesOf(commands, aliases))
    {
        for (var i = 0; i < WithSubcommands.Length; i++)
            WithSubcommands[i].Enter(i);
    }

    private CommandTable(ImmutableArray<CommandSpec> commands, Dictionary<string, CommandSpec> names)
    {
        (All, Names, Whole) = (commands, names, this);
        WithSubcommands = [.. commands.SelectMany(static c => c.Subcommands.Prepend(c))];
        var size = 8 * (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)Math.Max(1, names.Count));
        _buckets = new Bucket[size];
        _mask = size - 1;
        foreach (var (name, command) in names)
            Add(Encoding.ASCII.GetBytes(name), command);
    }

    /// <summary>The commands, in the order of the table.</summary>
    public ImmutableArray<CommandSpec> All { get; }

    /// <summary>The commands, each with its subcommands behind it.</summary>
    public ImmutableArray<CommandSpec> WithSubcommands { get; }

    /// <summary>The types of collections that its commands create.</summary>
    internal CollectionTypes Types { get; init; } = new([], []);

    /// <summary>The commands by each of their names, in lower case.</summary>
    internal IReadOnlyDictionary<string, CommandSpec> Names { get; }

    /// <summary>The table before any command was renamed or disabled.</summary>
    public CommandTable Whole { get; private init; }

    /// <summary>True if it knows a command under a name that <see cref="Whole"/> does not.</summary>
    private bool HasNewNames { get; init; }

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

    /// <summary>Gives parsed requests their commands' own names, by which the commands and other nodes go.</summary>
    public void RestoreNames(CommandBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        for (var i = 0; HasNewNames && i < batch.Count; i++)
        {
            if (batch[i].Command is CommandSpec spec && Whole.Find(batch.Argument(i, 0)) != spec)
                batch.Rewrite(i, WithOwnName(spec, batch.ArgumentsOf(in batch[i])));
        }
    }

    /// <summary>Finds the command of a call that no parser has seen, and gives the call its own name.</summary>
    internal CommandSpec? Find(ref RequestArguments arguments)
    {
        var spec = Find(arguments[0]);
        if (HasNewNames && spec is not null && Whole.Find(arguments[0]) != spec)
            arguments = WithOwnName(spec, arguments);
        return spec;
    }

    /// <summary>The same commands under these names only. They keep their ordinals.</summary>
    internal CommandTable ViewWith(Dictionary<string, CommandSpec> names) =>
        new([.. All.Intersect(names.Values)], names)
        {
            Types = Types,
            Whole = this,
            HasNewNames = names.Any(name => Names.GetValueOrDefault(name.Key) != name.Value),
        };

    /// <summary>This view for a client, and the whole table for the node's own jobs.</summary>
    internal CommandTable For(User user) => user.IsJob ? Whole : this;

    private static RequestArguments WithOwnName(CommandSpec spec, RequestArguments arguments)
    {
        var words = new ArgumentList();
        words.Add(spec.LookupName);
        words.Add(arguments.From(1));
        return words.Take(0, words.Count);
    }

    private static Dictionary<string, CommandSpec> NamesOf(
        ImmutableArray<CommandSpec> commands, IReadOnlyList<(string Alias, string Name)> aliases)
    {
        ArgumentNullException.ThrowIfNull(aliases);
        var names = commands.ToDictionary(static command => command.Name, StringComparer.Ordinal);
        foreach (var (alias, name) in aliases)
            names.Add(alias, names[name]);
        return names;
    }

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
