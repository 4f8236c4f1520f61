using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Lists;

/// <summary>Reads the arguments of list commands. A method that returns false has replied with the error.</summary>
internal static class ListArguments
{
    extension(ref CommandContext context)
    {
        /// <summary>The list whose key is argument <paramref name="index"/>.</summary>
        public StoredList List(int index) => new(context.Keyspace, context[index]);

        /// <summary>Reads LEFT or RIGHT.</summary>
        public bool TryEnd(int index, out ListEnd end)
        {
            end = context.Is(index, "LEFT"u8) ? ListEnd.Head : ListEnd.Tail;
            if (end == ListEnd.Head || context.Is(index, "RIGHT"u8))
                return true;
            context.Reply.Error(Errors.Syntax);
            return false;
        }

        /// <summary>Reads an integer of at least <paramref name="min"/>.</summary>
        public bool TryAtLeast(int index, long min, ReadOnlySpan<byte> error, out long value)
        {
            if (AsciiInteger.TryParse(context[index], out value) && value >= min)
                return true;
            context.Reply.Error(error);
            return false;
        }

        /// <summary>Checks that the arguments from <paramref name="first"/> on fit at any position.</summary>
        public bool AreElements(int first)
        {
            for (var i = first; i < context.Count; i++)
            {
                if (context[i].Length <= context.Limits.MaxValueBytes - ListPosition.MaxBytes)
                    continue;
                context.ExceedLimit(
                    $"ERR element of {context[i].Length} bytes and its position of up to {ListPosition.MaxBytes} "
                    + $"bytes exceed kv.limits.value ({context.Limits.MaxValueBytes} bytes)");
                return false;
            }
            return true;
        }
    }
}
