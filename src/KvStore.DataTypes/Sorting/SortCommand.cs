using System.Buffers;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sorting;

/// <summary>SORT and SORT_RO: for each element in <see cref="SortOrder"/>, the value of each GET pattern.</summary>
internal static class SortCommand
{
    private static readonly KeyEvent Stored = new(KeyspaceEventClasses.Lists, "sortstore");

    public static void Run(ref CommandContext context)
    {
        if (SortOptions.Read(ref context) is not { } options)
            return;
        var type = context.Keyspace.TypeOf(context[1]);
        if (type is not (KeyType.None or KeyType.List or KeyType.Set or KeyType.SortedSet))
        {
            context.Reply.Error(Errors.WrongType);
            return;
        }
        if (type != KeyType.None)
            CheckWork(options, context.Keyspace.Collections(type).Count(context[1]));
        var fetches = SortFetches.For(in context);
        if (fetches?.AwaitsWeights(ref context, type, options.By) == true)
            return;
        var mustRepeat = options.Destination > 0 || context.IsNested;
        var elements = type == KeyType.None
            ? []
            : SortOrder.Select(context.Keyspace, context[1], type, options, mustRepeat);
        if (elements is null)
        {
            context.Reply.Error("ERR One or more scores can't be converted into double"u8);
            return;
        }
        if (fetches?.AwaitsValues(ref context, elements, options.Gets) == true)
            return;
        if (options.Destination == 0)
            Write(ref context, elements, options.Gets is [] ? [SortPattern.Element] : options.Gets);
        else if ((options.Gets is [] ? elements : CopyValues(ref context, elements, options.Gets)) is { } values)
            Store(ref context, context[options.Destination], values);
    }

    private static void CheckWork(SortOptions options, int elements)
    {
        var weighing = options.By.NamesKeys ? elements * options.By.Steps : 0;
        var getting = options.Window(elements).Count * options.Gets.Sum(static get => get.Steps);
        WorkLimit.CheckPasses(weighing + getting, elements);
    }

    private static void Write(ref CommandContext context, List<byte[]> elements, List<SortPattern> gets)
    {
        var reply = context.Reply;
        var count = (long)elements.Count * gets.Count;
        reply.ThrowIfTooLong(count);
        var key = new ArrayBufferWriter<byte>();
        var meter = default(ReplyMeter);
        do
        {
            reply.Array((int)count);
            foreach (var element in elements)
            {
                foreach (var get in gets)
                {
                    var isFound = get.TryFind(context.Keyspace, element, key, out var value);
                    if (!meter.Add(reply, isFound ? ReplyMeter.SizeOf(reply, value.Length) : 1))
                        continue;
                    if (isFound)
                        reply.Bulk(value);
                    else
                        reply.Null();
                }
            }
        }
        while (meter.Restart(reply));
    }

    // GET can multiply the data, so the result is bounded as a reply would be. Null after replying with an error.
    private static List<byte[]>? CopyValues(ref CommandContext context, List<byte[]> elements, List<SortPattern> gets)
    {
        var values = new List<byte[]>();
        var key = new ArrayBufferWriter<byte>();
        var bytes = (long)elements.Count * gets.Count * ListPosition.MaxBytes;
        foreach (var element in elements)
        {
            foreach (var get in gets)
            {
                get.TryFind(context.Keyspace, element, key, out var value);
                bytes += value.Length;
                if (bytes > context.Limits.MaxReplyBytes)
                {
                    context.ExceedLimit(
                        $"ERR the list to store exceeds kv.limits.reply ({context.Limits.MaxReplyBytes} bytes)");
                    return null;
                }
                if (value.IsChunked && value.Length > context.Limits.MaxValueBytes)
                {
                    context.ExceedLimit(Errors.StringTooLong);
                    return null;
                }
                context.Keyspace.Account.ChargeWrite(bytes);
                values.Add(value.Value.ToArray());
            }
        }
        return values;
    }

    private static void Store(ref CommandContext context, scoped ReadOnlySpan<byte> key, List<byte[]> values)
    {
        var maxBytes = context.Limits.MaxValueBytes - ListPosition.MaxBytes;
        if (values.Exists(value => value.Length > maxBytes))
        {
            context.ExceedLimit(Errors.StringTooLong);
            return;
        }
        if (values.Count > 0)
        {
            context.Keyspace.StoreList(key, values);
            context.Notify(Stored, key);
        }
        else if (context.Keyspace.Delete(key))
        {
            context.Notify(KeyEvent.Delete, key);
        }
        context.Reply.Integer(values.Count);
    }
}
