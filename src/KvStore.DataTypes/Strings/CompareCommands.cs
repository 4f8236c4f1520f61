using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Strings;

/// <summary>DIGEST, and the commands that delete a string depending on its value.</summary>
internal static class CompareCommands
{
    public static void Digest(ref CommandContext context)
    {
        if (context.Keyspace.TryGet(context[1], out var value))
            context.Reply.Bulk(ValueCondition.DigestOf(value));
        else
            context.Reply.Null();
    }

    public static void DeleteIfEqual(ref CommandContext context) => DeleteIf(in context, default, operand: 2);

    /// <summary><c>DELEX key [condition]</c>.</summary>
    public static void Delete(ref CommandContext context)
    {
        var type = context.Keyspace.TypeOf(context[1]);
        if (context.Count is not (2 or 4))
            context.Reply.Error(Errors.WrongArity(context.Spec));
        else if (context.Count == 2)
            context.Reply.Integer(context.Keyspace.Delete(context[1]) ? 1 : 0);
        else if (type == KeyType.None)
            context.Reply.Integer(0);
        else if (type != KeyType.String)
            context.Reply.Error("ERR Key should be of string type if conditions are specified"u8);
        else if (ValueCondition.Named(context[2]) is { } condition)
            DeleteIf(in context, condition, operand: 3);
        else
            context.Reply.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE"u8);
    }

    private static void DeleteIf(ref readonly CommandContext context, ValueCondition condition, int operand)
    {
        if (condition.TryTest(in context, operand, out var holds))
            context.Reply.Integer(holds && context.Keyspace.Delete(context[1]) ? 1 : 0);
    }
}
