using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Families.Expiry;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Strings;

/// <summary>
/// <c>SET key value [NX | XX | IFVERSION version] [GET | VERSION] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL]</c>,
/// and the older commands that set with one of these options. Options may stand in any order and be repeated; the last
/// of a kind counts, two of exclusive kinds are a syntax error.
/// </summary>
internal static class SetCommand
{
    private const int WithoutOptions = 3;

    private static readonly string[] ConditionalOptions = ["NX", "XX", "IFVERSION", "GET", "KEEPTTL"];

    public static void Set(ref CommandContext context)
    {
        if (context.Count == WithoutOptions)
        {
            context.Keyspace.Set(context[1], context[2]);
            context.Reply.Ok();
        }
        else
        {
            SetWithOptions(ref context);
        }
    }

    /// <summary>Whether an option makes it depend on what it finds. The operands of options are numbers.</summary>
    public static bool IsConditional(RequestArguments arguments)
    {
        for (var i = WithoutOptions; i < arguments.Count; i++)
        {
            foreach (var option in ConditionalOptions)
            {
                if (Ascii.EqualsIgnoreCase(arguments[i], option))
                    return true;
            }
        }
        return false;
    }

    public static void Put(ref CommandContext context)
    {
        context.Keyspace.Set(context[1], context[2]);
        context.Reply.Ok();
    }

    public static void SetIfAbsent(ref CommandContext context)
    {
        var isAbsent = context.Keyspace.TypeOf(context[1]) == KeyType.None;
        if (isAbsent)
            context.Keyspace.Set(context[1], context[2]);
        context.Reply.Integer(isAbsent ? 1 : 0);
    }

    public static void SetForSeconds(ref CommandContext context) => SetFor(ref context, ExpiryArgument.Seconds(2));

    public static void SetForMilliseconds(ref CommandContext context) =>
        SetFor(ref context, ExpiryArgument.Milliseconds(2));

    private static void SetFor(ref CommandContext context, ExpiryArgument expiry)
    {
        if (!expiry.TryResolve(in context, out var expiresAtMs))
            return;
        context.Keyspace.Set(context[1], context[3], expiresAtMs);
        context.Reply.Ok();
    }

    private static void SetWithOptions(ref CommandContext context)
    {
        if (!Options.TryRead(in context, out var options))
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        var expiresAtMs = 0L;
        if (options.Expiry.IsGiven && !options.Expiry.TryResolve(in context, out expiresAtMs))
            return;
        var version = 0L;
        if (options.Version > 0 && !context.TryInteger(options.Version, out version))
            return;
        var type = context.Keyspace.TypeOf(context[1]);
        var found = type != KeyType.None;
        // What is absent has version 0; a collection has none.
        var isOther = options.Version > 0
            && (type.IsCollection() || version != (long)context.Keyspace.VersionOf(context[1]).Clock);
        if (options.Get)
            GetCommands.Get(ref context);
        if ((options.IfAbsent && found) || (options.IfPresent && !found) || isOther)
        {
            if (!options.Get)
                context.Reply.Null();
            return;
        }
        if (options.KeepTtl && !context.Keyspace.TryGetExpiry(context[1], out expiresAtMs))
            expiresAtMs = 0;
        if (expiresAtMs != 0 && expiresAtMs <= context.Keyspace.NowMs)
            context.Keyspace.Delete(context[1]);
        else
            context.Keyspace.Set(context[1], context[2], expiresAtMs);
        if (options.AnswersVersion)
            VersionCommands.WriteVersion(ref context, context.Keyspace.VersionOf(context[1]));
        else if (!options.Get)
            context.Reply.Ok();
    }

    private struct Options
    {
        public bool IfAbsent;
        public bool IfPresent;
        public bool Get;
        public bool AnswersVersion;
        public bool KeepTtl;
        public ExpiryArgument Expiry;

        /// <summary>The argument that is the version; 0 for none.</summary>
        public int Version;

        public static bool TryRead(ref readonly CommandContext context, out Options options)
        {
            options = default;
            for (var i = WithoutOptions; i < context.Count; i++)
            {
                if (context.Is(i, "NX"u8) && !options.IfPresent && options.Version == 0)
                    options.IfAbsent = true;
                else if (context.Is(i, "XX"u8) && !options.IfAbsent && options.Version == 0)
                    options.IfPresent = true;
                else if (context.Is(i, "IFVERSION"u8)
                    && !options.IfAbsent
                    && !options.IfPresent
                    && i + 1 < context.Count)
                    options.Version = ++i;
                else if (context.Is(i, "GET"u8) && !options.AnswersVersion)
                    options.Get = true;
                else if (context.Is(i, "VERSION"u8) && !options.Get)
                    options.AnswersVersion = true;
                else if (context.Is(i, "KEEPTTL"u8) && !options.Expiry.IsGiven)
                    options.KeepTtl = true;
                else if (options.KeepTtl || !options.Expiry.TryRead(in context, ref i))
                    return false;
            }
            return true;
        }
    }
}
