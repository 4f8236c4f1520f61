using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.DataTypes.Expiry;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>SET with its <see cref="SetOptions"/>, and the older commands that set with one of them.</summary>
internal static class SetCommand
{
    private const int WithoutOptions = 3;

    private static readonly string[] ConditionalOptions =
        ["NX", "XX", "IFVERSION", "IFEQ", "IFNE", "IFDEQ", "IFDNE", "GET", "KEEPTTL"];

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

    /// <summary>Whether an option makes it depend on what it finds.</summary>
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
        if (!SetOptions.TryRead(in context, WithoutOptions, out var options))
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
        var holds = true;
        if (options.Condition?.TryTest(in context, options.Operand, out holds) == false)
            return;
        var type = context.Keyspace.TypeOf(context[1]);
        var found = type != KeyType.None;
        // What is absent has version 0; a collection has none.
        var isOther = options.Version > 0
            && (type.IsCollection() || version != (long)context.Keyspace.VersionOf(context[1]).Clock);
        if (options.Get)
            GetCommands.Get(ref context);
        if ((options.IfAbsent && found) || (options.IfPresent && !found) || isOther || !holds)
        {
            if (!options.Get)
                context.Reply.Null();
            return;
        }
        options.Write(context.Keyspace, context[1], context[2], expiresAtMs);
        if (options.AnswersVersion)
            VersionCommands.WriteVersion(ref context, context.Keyspace.VersionOf(context[1]));
        else if (!options.Get)
            context.Reply.Ok();
    }
}
