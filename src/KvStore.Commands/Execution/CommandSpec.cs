using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Executes one command: reads its arguments from the context and writes exactly one reply.</summary>
public delegate void CommandMethod(ref CommandContext context);

/// <summary>Writes a command's reply from those of its groups. It may suspend the command, to run again.</summary>
internal delegate void JoinMethod(IReadOnlyList<ReadOnlyMemory<byte>> parts, ref CommandContext context);

/// <summary>Tests the argument of a call at an index.</summary>
internal delegate bool ArgumentTest(ref readonly CommandContext context, int index);

/// <summary>A command's role in a transaction.</summary>
public enum TransactionRole
{
    /// <summary>It is queued until EXEC.</summary>
    Queued,

    /// <summary>It is executed at once, as always.</summary>
    Immediate,

    /// <summary>MULTI.</summary>
    Begins,

    /// <summary>EXEC.</summary>
    Executes,
}

/// <summary>
/// One entry of the command table: everything that is known about a command, and the method that executes it.
/// Name lookup, arity check, gates, key positions, help and introspection all read it here.
/// </summary>
public sealed partial class CommandSpec : CommandShape
{
    // The most that a mutation record takes beside its key and value.
    private const int RecordOverheadBytes = 64;

    private readonly CommandGroup _group;
    private readonly CommandMethod _method;

    /// <summary>Creates an entry.</summary>
    /// <param name="group">Where the documentation lists it.</param>
    /// <param name="name">The name in lower case, as Redis reports it; a subcommand's is <c>container|sub</c>.</param>
    /// <param name="arity">The number of arguments, the name included; negative for at least so many.</param>
    /// <param name="flags">What it is like.</param>
    /// <param name="keys">Which of its arguments are keys.</param>
    /// <param name="method">What executes it.</param>
    public CommandSpec(
        CommandGroup group, string name, int arity, CommandFlags flags, KeyPositions keys, CommandMethod method)
    {
        _group = group;
        Name = name;
        Arity = arity;
        Flags = flags;
        Keys = keys;
        Method = _method = method;
        var bar = name.IndexOf('|', StringComparison.Ordinal);
        LookupName = Encoding.ASCII.GetBytes(bar < 0 ? name : name[(bar + 1)..]);
    }

    /// <summary>Where the documentation lists it: string, generic, connection, server or cluster.</summary>
    public string Group => _group.Name;

    /// <summary>The name in lower case; <c>container|sub</c> for a subcommand.</summary>
    public string Name { get; }

    /// <summary>The number of arguments, the name included; negative for at least so many.</summary>
    public int Arity { get; }

    /// <summary>Its flags, most of which COMMAND reports.</summary>
    public CommandFlags Flags { get; }

    /// <summary>Which of its arguments are keys.</summary>
    public KeyPositions Keys { get; }

    /// <summary>
    /// Finds the keys, besides <see cref="Keys"/>, whose positions depend on the arguments, as after a count or STORE.
    /// It returns <see cref="KeyPositions.NoKey"/> if the arguments are malformed.
    /// </summary>
    internal Func<RequestArguments, KeyPositions>? MovableKeys { get; init; }

    /// <summary>
    /// Set for a read of the whole database. Each group runs it with <see cref="CommandContext.IsPart"/>, and this
    /// joins their replies on the client's node.
    /// </summary>
    internal JoinMethod? Join { get; init; }

    /// <summary>True if its arguments name keys. The keys that are passed to a script do not count.</summary>
    internal bool HasKeys => Keys.First > 0 || MovableKeys is not null;

    /// <summary>False if its arguments name exactly one key.</summary>
    internal bool MayUseSeveralKeys => Keys.First == 0 || Keys.Last != Keys.First || MovableKeys is not null;

    /// <summary>Its arguments as help prints them.</summary>
    public string Syntax { get; init; } = "";

    /// <summary>Its description in a line; empty for one that help leaves out.</summary>
    public string Summary { get; init; } = "";

    /// <summary>The version of Redis that brought it; of this store for its own commands.</summary>
    public string Since { get; init; } = "1.0.0";

    /// <summary>True if KvStore.Client sends it unasked, so a denial is no incident and is not recorded.</summary>
    internal bool IsProbe { get; init; }

    /// <summary>Room for what its type adds to a member, such as a list position, a stream id or a score.</summary>
    internal int MemberOverheadBytes { get; init; } = 32;

    /// <summary>The longest header that a write stores as one more member; 0 for none.</summary>
    internal int HeaderBytes { get; init; }

    /// <inheritdoc/>
    public override bool IsOrderedRead => Has(CommandFlags.Ordered) && Has(CommandFlags.ReadOnly);

    /// <summary>Its cost, as help prints it.</summary>
    public string Complexity { get; init; } = "O(1)";

    /// <summary>
    /// How it differs from Redis, in a line for the page of commands; empty where it does not, but for what that page
    /// says of all.
    /// </summary>
    public string Difference { get; init; } = "";

    /// <summary>True for a write that is fast without its options, although Redis does not flag it so.</summary>
    internal bool IsQuick { get; init; }

    /// <summary>The subcommands of a container; empty otherwise.</summary>
    public IReadOnlyList<CommandSpec> Subcommands { get; init; } = [];

    /// <summary>Its role between MULTI and EXEC.</summary>
    public TransactionRole Role { get; init; }

    /// <summary>True when it executes other commands, and so may write though its own flags don't say so.</summary>
    public bool ExecutesOthers { get; init; }

    /// <summary>For a write that depends on what it finds only with some options: whether it has one of them.</summary>
    internal Func<RequestArguments, bool>? IsConditional { get; init; }

    /// <summary>Whether a call changes users, although the command lacks <see cref="CommandFlags.Defines"/>.</summary>
    internal Func<RequestArguments, bool>? DefinesIf { get; init; }

    /// <summary>True for a blind delete, which needs the leader for a list, set or stream.</summary>
    internal bool IsDelete { get; init; }

    /// <inheritdoc/>
    public override bool MayWrite => Writes || ExecutesOthers;

    /// <inheritdoc/>
    public override bool MayWriteWith(RequestArguments arguments) =>
        MayWrite || (arguments.Count > 1 && FindSubcommand(arguments[1]) is { MayWrite: true });

    internal bool Writes => Has(CommandFlags.Write);

    internal CommandMethod Method { get; private set; }

    /// <summary>Its place in the table, where what is counted of it stands too.</summary>
    internal int Ordinal { get; private set; }

    /// <summary>
    /// A call with up to this many arguments takes constant time, as a push of one element does. An operator's command
    /// may take long, whatever it says of itself.
    /// </summary>
    internal int MaxQuickArguments { get; private set; }

    /// <summary>The checks that apply to every call of it.</summary>
    internal Checks Checks { get; private set; }

    internal bool HasSubcommands { get; private set; }

    internal bool IsAnsweredWhileLoading => Has(CommandFlags.Loading);

    internal bool NeedsRoom => Has(CommandFlags.DenyOom);

    internal byte[] LookupName { get; }

    internal bool IsSubcommand => LookupName.Length < Name.Length;

    /// <inheritdoc/>
    public override bool IsKey(int index, int count) => Keys.Contains(index, count);

    /// <summary>The fixed and movable keys of a call that satisfies the arity.</summary>
    internal CommandKeys KeysIn(RequestArguments arguments) =>
        new(Keys, MovableKeys?.Invoke(arguments) ?? KeyPositions.NoKey, arguments.Count);

    /// <summary>As <see cref="KeysIn"/>, and for a script its KEYS.</summary>
    internal CommandKeys DeclaredKeysIn(RequestArguments arguments) => IsScript
        ? new(KeyPositions.NoKey, KeyPositions.Counted(arguments, index: 2), arguments.Count)
        : KeysIn(arguments);

    /// <summary>True when any of these flags holds for it.</summary>
    public bool Has(CommandFlags any) => (Flags & any) != CommandFlags.None;

    /// <summary>True when <paramref name="count"/> arguments, the name included, satisfy the arity.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Accepts(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    /// <summary>
    /// An upper bound on the records that a call writes from its arguments. Each member of a collection is a record
    /// that repeats the key. Records that depend on the data, as those of SPOP or RENAME, are not counted.
    /// </summary>
    internal long MaxWrittenBytes(RequestArguments arguments)
    {
        var keys = Keys.Count(arguments.Count);
        var (records, bytes) = RecordsFor(arguments.Count, keys);
        for (var i = 0; i < arguments.Count; i++)
            bytes += arguments[i].Length;
        return keys == 1 ? bytes + ((records - 1L) * arguments[Keys.First].Length) : bytes;
    }

    /// <summary>Called by the table that it is put into.</summary>
    internal void Enter(int ordinal)
    {
        (Ordinal, HasSubcommands) = (ordinal, Subcommands.Count > 0);
        FillInDefaults();
        _kind = FindKind();
        Method = MethodWrappers.Around(this, _method);
        Checks = If(Has(CommandFlags.Routed), Checks.Routing)
            | If(MayUseSeveralKeys, Checks.SeveralKeys)
            | If(HasOwnLevel(), Checks.OwnLevel)
            | If(Has(CommandFlags.Blocking), Checks.Blocking)
            | If(Has(CommandFlags.Defines) || DefinesIf is not null || Role == TransactionRole.Executes,
                Checks.Definitions);
        MaxQuickArguments = CountQuickArguments();

        static Checks If(bool applies, Checks check) => applies ? check : Checks.None;
    }

    internal CommandSpec? FindSubcommand(ReadOnlySpan<byte> name)
    {
        foreach (var subcommand in Subcommands)
        {
            if (Ascii.EqualsIgnoreCase(subcommand.LookupName, name))
                return subcommand;
        }
        return null;
    }

    /// <summary>The subcommand that a call names, or else this command; null if that subcommand is unknown.</summary>
    internal CommandSpec? Resolve(RequestArguments arguments) =>
        HasSubcommands && arguments.Count > 1 ? FindSubcommand(arguments[1]) : this;

    // How many records a call may write, and the bytes that they take beside its arguments.
    private (int Records, long Bytes) RecordsFor(int count, int keys)
    {
        var isOrderedWrite = Has(CommandFlags.Ordered) && !IsOrderedRead;
        if (keys != 1 || !isOrderedWrite)
        {
            var pairs = Math.Max(1, Math.Max(keys, (count - 1) / 2));
            return (pairs, (long)pairs * RecordOverheadBytes);
        }

        // Any argument of a write to a set, sorted set, list or stream may be a member.
        var members = Math.Max(1, count - 2);
        var bytes = (long)members * (RecordOverheadBytes + MemberOverheadBytes);
        if (HeaderBytes == 0)
            return (members, bytes);
        return (members + 1, bytes + RecordOverheadBytes + HeaderBytes);
    }

    private bool HasOwnLevel()
    {
        if (IsDelete || Role != TransactionRole.Queued || Has(CommandTraits.Resumes) || Reach == Reach.Catalog)
            return true;
        return Has(CommandFlags.Query | CommandFlags.OnlyLinearizable);
    }

    private int CountQuickArguments()
    {
        if (Has(CommandFlags.Admin))
            return 0;
        if (Has(CommandFlags.ConstantTime))
            return int.MaxValue;
        if (!Writes || MayUseSeveralKeys)
            return 0;
        if (IsQuick || Has(CommandFlags.Fast))
            return Math.Abs(Arity);
        return 0;
    }
}
